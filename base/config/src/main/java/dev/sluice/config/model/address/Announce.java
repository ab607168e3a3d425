package dev.sluice.config.model.address;

import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * The {@code announce} block: VIPs that a routing daemon (BIRD or FRR) advertises to the routers,
 * so that several directors can serve them at once.
 *
 * @param controlSocket the socket on which sluice queries the routing daemon for its exported
 *     routes
 * @param holdUp how long the conditions must be met before an address is announced
 * @param vipLeaseSeconds the time after which the kernel removes the addresses of a dead daemon
 * @param quorumOfAll whether all services of an address need their quorum, instead of just one
 */
public record Announce(
    List<Address> addresses,
    RoutingDaemon routingDaemon,
    Path controlSocket,
    Duration holdUp,
    int vipLeaseSeconds,
    boolean quorumOfAll) {
  public Announce {
    addresses = List.copyOf(addresses);
  }

  /** Returns a copy with the given addresses. */
  public Announce withAddresses(List<Address> others) {
    return new Announce(others, routingDaemon, controlSocket, holdUp, vipLeaseSeconds, quorumOfAll);
  }

  /**
   * An announced address.
   *
   * @param backup whether routers should use this director only while no other director announces
   *     the address as up
   */
  public record Address(InetAddress address, boolean backup) {}

  /** The program that speaks BGP. */
  public enum RoutingDaemon {
    BIRD("/run/bird/bird.ctl"),
    FRR("/run/frr/bgpd.vty");

    private final String socket;

    RoutingDaemon(String socket) {
      this.socket = socket;
    }

    /** Where the packages of distributions have its control socket. */
    public Path defaultSocket() {
      return Path.of(socket);
    }

    /** Returns the spelling in the configuration file. */
    public String keyword() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
