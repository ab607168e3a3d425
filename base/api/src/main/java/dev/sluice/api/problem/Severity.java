package dev.sluice.api.problem;

import io.avaje.jsonb.Json;
import java.util.Locale;

/** What a problem means for clients, worst first. */
public enum Severity {
  /** Clients fail now. */
  CRITICAL,
  /** Redundancy is lost, or clients will fail later. */
  WARNING,
  /** Neither. */
  NOTICE;

  /** The word in JSON and metrics. */
  @Json.Value
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** A word that this version does not know counts as a warning. */
  public static Severity of(String word) {
    return switch (word) {
      case "critical" -> CRITICAL;
      case "notice" -> NOTICE;
      default -> WARNING;
    };
  }
}
