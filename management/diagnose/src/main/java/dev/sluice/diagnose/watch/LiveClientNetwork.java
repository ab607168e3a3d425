package dev.sluice.diagnose.watch;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.socket.TcpAckProbe;
import dev.sluice.lvs.DataPlane.Handshake;
import dev.sluice.lvs.ServiceTable.Prefix;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Answers {@link FailedHandshakeTracker}'s requests from the kernel's addresses and neighbors. Each
 * table is read at most once between two calls of {@link #flush}.
 */
final class LiveClientNetwork implements FailedHandshakeTracker.Network {
  private @Nullable List<InterfaceAddress> addresses;
  private @Nullable List<Neighbour> neighbors;
  private final List<TcpAckProbe> probes = new ArrayList<>();

  @Override
  public @Nullable Prefix localSubnet(InetAddress address) {
    if (addresses == null) {
      addresses = read(RtnetlinkClient::addresses);
    }
    return addresses.stream()
        .filter(own -> own.covers(address))
        .max(Comparator.comparingInt(InterfaceAddress::prefixLength))
        .map(own -> FailedHandshakeTracker.prefix(address, own.prefixLength()))
        .orElse(null);
  }

  @Override
  public void probe(Handshake handshake) {
    var service = new InetSocketAddress(handshake.service().address(), handshake.service().port());
    probes.add(new TcpAckProbe(service, handshake.client()));
  }

  @Override
  public boolean exists(InetAddress neighbor) {
    if (neighbors == null) {
      neighbors = read(RtnetlinkClient::neighbours);
    }
    return neighbors.stream().anyMatch(one -> one.address().equals(neighbor) && one.usable());
  }

  /** Sends the probes, and forgets the tables. */
  void flush() {
    TcpAckProbe.send(probes);
    probes.clear();
    addresses = null;
    neighbors = null;
  }

  private static <T> List<T> read(Function<RtnetlinkClient, List<T>> table) {
    try (var netlink = RtnetlinkClient.open()) {
      return table.apply(netlink);
    } catch (SyscallException _) {
      return List.of();
    }
  }
}
