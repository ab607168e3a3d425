package dev.sluice.config.model.address;

import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * {@code announce}: virtual addresses that a routing daemon tells the routers of, so that several
 * directors carry them at once.
 *
 * @param controlSocket where the routing daemon is asked what it exports
 * @param holdUp how long the conditions must have held before an address is announced
 * @param vipLeaseSeconds after so long the kernel takes back the addresses of a dead daemon
 * @param quorumOfAll whether every service of an address needs its quorum, and not just one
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

  /** The same with other addresses. */
  public Announce withAddresses(List<Address> others) {
    return new Announce(others, routingDaemon, controlSocket, holdUp, vipLeaseSeconds, quorumOfAll);
  }

  /**
   * One address.
   *
   * @param backup routers shall use this director only while no other one announces it as up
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
    public Path usualSocket() {
      return Path.of(socket);
    }

    /** As the configuration writes it. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
