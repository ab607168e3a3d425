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
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Answers {@link FailedHandshakeTracker}'s requests from the kernel's addresses and neighbors. The
 * addresses are read at most once between two calls of {@link #flush}.
 */
final class LiveClientNetwork implements FailedHandshakeTracker.Network {
  private @Nullable List<InterfaceAddress> addresses;
  private final List<TcpAckProbe> probes = new ArrayList<>();

  @Override
  public @Nullable Prefix localSubnet(InetAddress address) {
    return covering(address)
        .map(own -> FailedHandshakeTracker.prefix(address, own.prefixLength()))
        .orElse(null);
  }

  private Optional<InterfaceAddress> covering(InetAddress address) {
    if (addresses == null) {
      addresses = read(RtnetlinkClient::addresses, List.of());
    }
    return addresses.stream()
        .filter(own -> own.covers(address))
        .max(Comparator.comparingInt(InterfaceAddress::prefixLength));
  }

  @Override
  public void probe(Handshake handshake) {
    var service = new InetSocketAddress(handshake.service().address(), handshake.service().port());
    probes.add(new TcpAckProbe(service, handshake.client()));
  }

  @Override
  public boolean exists(InetAddress neighbor) {
    // A dump of a large neighbor table would hold up the core thread.
    return covering(neighbor)
        .flatMap(own ->
            read(
                netlink -> netlink.neighbour(own.ifindex(), neighbor), Optional.<Neighbour>empty()))
        .filter(Neighbour::usable)
        .isPresent();
  }

  /** Sends the probes, and forgets the addresses. */
  void flush() {
    TcpAckProbe.send(probes);
    probes.clear();
    addresses = null;
  }

  private static <T> T read(Function<RtnetlinkClient, T> table, T unknown) {
    try (var netlink = RtnetlinkClient.open()) {
      return table.apply(netlink);
    } catch (SyscallException _) {
      return unknown;
    }
  }
}
