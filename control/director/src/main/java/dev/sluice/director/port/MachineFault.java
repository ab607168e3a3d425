package dev.sluice.director.port;

import dev.sluice.linux.Diagnosis;

/**
 * What this machine lacks for a service.
 *
 * @param partial some of its servers are not affected
 */
public record MachineFault(Kind kind, Diagnosis diagnosis, boolean partial) {
  /** One that affects all servers. */
  public MachineFault(Kind kind, Diagnosis diagnosis) {
    this(kind, diagnosis, false);
  }

  /** The most certain one comes first. */
  public enum Kind {
    /** Clients would fail because of a setting. */
    SETTING,
    /** Clients would fail because of a dead gateway, which other directors may use, too. */
    GATEWAY,
    /** The default gateway does not answer, and no client is known to need it. */
    SILENT_DEFAULT_GATEWAY,
    /** There is no default route, and no client is known to need one. */
    NO_DEFAULT_ROUTE;

    /** Whether the service counts as not forwarded. */
    public boolean failsClients() {
      return this == SETTING || this == GATEWAY;
    }
  }

  /** Whether a gateway does not answer. */
  public boolean isGateway() {
    return kind == Kind.GATEWAY || kind == Kind.SILENT_DEFAULT_GATEWAY;
  }
}
