package dev.sluice.sim.cluster;

import java.net.InetAddress;

/**
 * Decides which packets the simulated network delivers at the current time. The {@link
 * SimulatedCluster} asks before it sends a packet or completes a health check, so an implementation
 * can model partitions, filters and failed servers. The cluster itself accounts for hosts without
 * power.
 */
public interface NetworkReachability {

  /** Returns whether packets of connection sync get from one host to the other. */
  boolean deliversSync(SimulatedHost from, SimulatedHost to);

  /**
   * Returns whether sync records, the datagrams that report new connections, arrive wherever the
   * other packets of connection sync do.
   */
  default boolean deliversSyncRecords() {
    return true;
  }

  /** Returns whether VRRP adverts and BFD packets get from one host to the other on this link. */
  default boolean deliversAdverts(SimulatedHost from, SimulatedHost to, String link) {
    return deliversSync(from, to);
  }

  /**
   * Returns whether a firewall drops IP protocol 112 (VRRP), so that only the UDP copies of adverts
   * can arrive.
   */
  default boolean filtersProtocol(SimulatedHost from, SimulatedHost to) {
    return false;
  }

  /**
   * Returns whether a real server, or another host that is not a director, responds to this host.
   */
  boolean reachesServer(SimulatedHost from, InetAddress server);

  /** Returns whether the gateway of the VIPs' network responds to this host. */
  default boolean reachesGateway(SimulatedHost from) {
    return true;
  }

  /** Returns whether the switch passes the packets that this host forwards for others. */
  default boolean passesForeignSources(SimulatedHost from) {
    return true;
  }

  /** Returns whether a reachable server passes its health checks. */
  default boolean isHealthy(InetAddress server) {
    return true;
  }

  /**
   * Returns the time that a server takes to respond to a health check, in addition to the network
   * latency.
   */
  default long responseNanos(InetAddress server) {
    return 0;
  }

  /**
   * Returns whether a server that is not available resets connections instead of staying silent.
   */
  default boolean refuses(SimulatedHost from, InetAddress server) {
    return false;
  }
}
