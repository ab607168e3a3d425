package dev.sluice.sim.invariant;

/** The limits of the product: the only reasons for which a director may break a connection. */
public enum Exemption {
  NO_SYNC("there is no connection_sync, and the connection came from another director"),
  NOT_SENT_YET(
      "it was too young for a scan, or sync was interrupted, when its director failed, was cut"
          + " off or lost it to the routers"),
  SERVER_DOWN("the director does not have its server, or did not reach it until a moment ago"),
  CANNOT_FORWARD("the director has no working plane");

  private final String reason;

  Exemption(String reason) {
    this.reason = reason;
  }

  public String reason() {
    return reason;
  }
}
