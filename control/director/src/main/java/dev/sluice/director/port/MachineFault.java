package dev.sluice.director.port;

import dev.sluice.linux.Diagnosis;

/** What this machine lacks for a service. */
public record MachineFault(Kind kind, Diagnosis diagnosis) {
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
