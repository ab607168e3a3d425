package dev.sluice.api.problem;

import io.avaje.jsonb.Json;
import java.util.Locale;

/**
 * How serious a {@link Problem} is for the clients of the load balancer. The constants are ordered
 * worst first.
 */
public enum Severity {
  /** Clients fail now. */
  CRITICAL,
  /** Redundancy is lost, or clients will fail later. */
  WARNING,
  /** Clients do not fail, and no redundancy is lost. */
  NOTICE;

  /** Returns the name of this severity in JSON and in metrics. */
  @Json.Value
  public String wireName() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * Returns the severity with this wire name. A name that this version does not know counts as a
   * warning.
   */
  public static Severity of(String wireName) {
    return switch (wireName) {
      case "critical" -> CRITICAL;
      case "notice" -> NOTICE;
      default -> WARNING;
    };
  }
}
