package dev.sluice.lvs;

import dev.sluice.config.model.service.VirtualServer;

/**
 * A notification from a data plane to the daemon, for example about a SYN flood or failing
 * handshakes. Events go to the listener set with {@link ForwardingPlane#setListener}, on the thread
 * that owns the data plane.
 */
public sealed interface PlaneEvent {
  /** Links, neighbors or routes have changed. The data plane has already adapted to the change. */
  record NetworkChanged() implements PlaneEvent {}

  /**
   * The data plane has finished enlarging its fixed-size tables for services that did not fit, or
   * has failed to enlarge them.
   */
  record GrowthEnded() implements PlaneEvent {}

  /**
   * The data plane found that its state in the kernel had been changed from outside, and has
   * restored it.
   *
   * @param text a sentence that describes what was repaired
   */
  record Repaired(String text) implements PlaneEvent {}

  /**
   * A SYN flood has begun or ended. During a flood, more connections to the service are opened than
   * the data plane can track until their clients complete the handshake.
   *
   * @param over true if the flood has ended
   */
  record Flood(VirtualServer.Key service, boolean over) implements PlaneEvent {}

  /**
   * A service's SYN proxy has switched itself on or off.
   *
   * @param halfOpen the uncompleted handshakes per second just before the switch
   */
  record SynProxySwitched(VirtualServer.Key service, boolean on, long halfOpen)
      implements PlaneEvent {}

  /**
   * Several handshakes in a row have failed at a server, in a service with {@code redispatch},
   * which retries a failing handshake at another server. The event repeats while more handshakes
   * fail. Clients can provoke it, so it does not prove that the server is down.
   */
  record HandshakesFailed(VirtualServer.Key service, ServiceTable.RealKey server)
      implements PlaneEvent {}

  /**
   * An ICMP error has refused a client's UDP datagram, which the director had sent from the same
   * source address as the server's health checks. The ICMP error may be forged.
   */
  record DatagramRefused(VirtualServer.Key service, ServiceTable.RealKey server)
      implements PlaneEvent {}

  /**
   * {@code redispatch} has moved connections with failing handshakes away from a server. The server
   * may no longer be in the table.
   *
   * @param connections the number of connections moved since the previous such event
   */
  record Redispatched(VirtualServer.Key service, ServiceTable.RealKey server, long connections)
      implements PlaneEvent {}
}
