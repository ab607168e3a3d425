package dev.sluice.director.port;

import dev.sluice.linux.Diagnosis;

/**
 * A fault in the host's settings or network that affects the forwarding of a service, such as
 * disabled IP forwarding or an unreachable gateway. The daemon detects these faults, and passes
 * them to the director as {@link DirectorInput.HostFaults}.
 *
 * @param diagnosis the fault and its remedy
 * @param partial whether some of the service's servers are not affected
 */
public record HostFault(Kind kind, Diagnosis diagnosis, boolean partial) {
  /** Creates a fault that affects all servers of the service. */
  public HostFault(Kind kind, Diagnosis diagnosis) {
    this(kind, diagnosis, false);
  }

  /**
   * The kinds of faults. Their order matters: the kind that is most certain to fail clients comes
   * first.
   */
  public enum Kind {
    /** Clients would fail because of a setting of this host. */
    SETTING,
    /** Clients would fail because of a dead gateway, which other directors may use, too. */
    GATEWAY,
    /** The default gateway does not respond, but no client is known to need it. */
    SILENT_DEFAULT_GATEWAY,
    /** There is no default route, but no client is known to need one. */
    NO_DEFAULT_ROUTE;

    /** Returns whether clients would fail, so that the service counts as not forwarded. */
    public boolean failsClients() {
      return this == SETTING || this == GATEWAY;
    }
  }

  /** Returns whether the fault is a gateway that does not respond. */
  public boolean isGateway() {
    return kind == Kind.GATEWAY || kind == Kind.SILENT_DEFAULT_GATEWAY;
  }
}
