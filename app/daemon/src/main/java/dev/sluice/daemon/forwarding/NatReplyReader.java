package dev.sluice.daemon.forwarding;

import dev.sluice.linux.socket.DestinationTap;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Gatherers;

/**
 * Finds the NAT servers that route packets through this host. The data plane's counters would miss
 * the replies that it does not translate, such as those of connections that it does not know. The
 * replies to health checks are for this host's own addresses, and are ignored.
 */
final class NatReplyReader {
  /** Half of a filter, which leaves room for this host's addresses. */
  private static final int SERVERS_PER_TAP = DestinationTap.MAX_ADDRESSES / 2;

  private final List<Tap> taps = new ArrayList<>();
  private Set<InetAddress> watched = Set.of();
  private Set<InetAddress> ignored = Set.of();

  private record Tap(DestinationTap socket, Set<InetAddress> servers) {}

  /**
   * Adds to the maps of {@link dev.sluice.director.port.DirectorInput.Arrivals}, and then watches
   * the given servers.
   *
   * @param own this host's addresses
   */
  void read(
      Set<InetAddress> servers,
      Set<InetAddress> own,
      Map<InetAddress, String> senders,
      Map<InetAddress, String> unknown) {
    for (Tap tap : taps) {
      tap.socket.read().stream()
          .filter(
              frame -> tap.servers.contains(frame.source()) && !own.contains(frame.destination()))
          .forEach(frame -> senders.put(frame.source(), ""));
      if (tap.socket.hasOverflowed() && tap.servers.stream().noneMatch(senders::containsKey)) {
        tap.servers.forEach(server -> unknown.put(server, "other packets have crowded them out"));
      }
    }
    if (!servers.equals(watched) || !own.equals(ignored)) {
      watch(servers, own);
    }
  }

  private void watch(Set<InetAddress> servers, Set<InetAddress> own) {
    taps.forEach(tap -> Thread.ofPlatform().name("sluice-tap").daemon().start(tap.socket::close));
    taps.clear();
    watched = Set.of(); // so that the next reading tries again after a failure
    for (var some : servers.stream().gather(Gatherers.windowFixed(SERVERS_PER_TAP)).toList()) {
      taps.add(new Tap(DestinationTap.open(ClientArrivalReader.ANY_DEVICE), Set.copyOf(some)));
      taps.getLast().socket.selectRouted(some, own);
    }
    watched = servers;
    ignored = own;
  }
}
