package dev.sluice.lvs;

import dev.sluice.config.model.service.VirtualServer;

/** An event that a plane reports. */
public sealed interface PlaneEvent {
  /** Links, neighbours or routes changed, and the plane follows them already. */
  record NetworkChanged() implements PlaneEvent {}

  /** The plane has grown for a table that did not fit, or has failed to. */
  record GrowthEnded() implements PlaneEvent {}

  /**
   * Something was not as the plane had made it, and is again.
   *
   * @param text what it was, in a sentence
   */
  record Repaired(String text) implements PlaneEvent {}

  /**
   * More connections begin to a service than are remembered before their clients answer.
   *
   * @param over it was so, and is over
   */
  record Flood(VirtualServer.Key service, boolean over) implements PlaneEvent {}

  /**
   * A service's SYN proxy has switched itself on or off.
   *
   * @param halfOpen handshakes a second that were not completed, just before
   */
  record SynProxySwitched(VirtualServer.Key service, boolean on, long halfOpen)
      implements PlaneEvent {}

  /**
   * {@code redispatch}: a few handshakes in a row have failed at a server. It is repeated while
   * more fail. Clients can cause it, so it proves nothing.
   */
  record HandshakesFailed(VirtualServer.Key service, ServiceTable.RealKey server)
      implements PlaneEvent {}

  /**
   * An ICMP error has refused a client's datagram that left from the address of the server's
   * checks. It may be forged.
   */
  record DatagramRefused(VirtualServer.Key service, ServiceTable.RealKey server)
      implements PlaneEvent {}

  /**
   * {@code redispatch} has moved connections away from a server, which may have left the table.
   *
   * @param connections since the last such event
   */
  record Redispatched(VirtualServer.Key service, ServiceTable.RealKey server, long connections)
      implements PlaneEvent {}
}
