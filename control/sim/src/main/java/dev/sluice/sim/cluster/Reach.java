package dev.sluice.sim.cluster;

import java.net.InetAddress;

/** Which packets the network carries at this moment. The cluster itself knows of power. */
public interface Reach {

  /** Whether packets of connection sync arrive. */
  boolean machines(Machine from, Machine to);

  /** Whether records arrive where those packets do. */
  default boolean records() {
    return true;
  }

  /** Whether adverts and BFD packets arrive. */
  default boolean adverts(Machine from, Machine to, String link) {
    return machines(from, to);
  }

  /** Whether a firewall drops IP protocol 112, so that only the copies of adverts can arrive. */
  default boolean filtersProtocol(Machine from, Machine to) {
    return false;
  }

  /** Whether a real server, or another host that is no director, answers this machine. */
  boolean server(Machine from, InetAddress server);

  /** Whether the checks of a server that answers pass. */
  default boolean isHealthy(InetAddress server) {
    return true;
  }

  /** The time that a server takes for a check, beyond that on the wire. */
  default long answerNanos(InetAddress server) {
    return 0;
  }

  /** Whether a server that does not answer resets connections instead of being silent. */
  default boolean refuses(Machine from, InetAddress server) {
    return false;
  }
}
