package dev.sluice.bench.packet;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Table;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.ClientDistribution;
import dev.sluice.plane.xdp.PacketSender.Hook;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;

/**
 * The benchmark {@code plane-crowd}: how many TCP handshakes the data plane loses to hash
 * collisions when all clients connect at once. The SYNs fill half of the capacity for half-open
 * connections, and then the ACKs follow. A handshake is lost if the client's next packet finds no
 * connection.
 *
 * <p>The benchmark uses 60 new data planes, and in each one draws new table slots for the clients'
 * entries several times. Needs root.
 */
public final class CrowdBench {
  private static final int PLANES = 60;
  private static final int DRAWS = 17;
  private static final int CLIENTS = 1 << 17;

  private CrowdBench() {}

  /** Prints the figures. */
  public static void run(BenchRun run) {
    Map<ClientDistribution, long[]> lost = new EnumMap<>(ClientDistribution.class);
    int planes = run.fullOrQuick(PLANES, 3);
    for (int i = 0; i < planes; i++) {
      plane(lost, i * DRAWS, planes * DRAWS);
    }
    try (Table table =
        run.table("clients", "handshakes", "lost", "draws with a loss", "most in one")) {
      lost.forEach((crowd, draws) ->
          table.row(
              name(crowd),
              (long) draws.length * CLIENTS,
              Arrays.stream(draws).sum(),
              "%d of %d".formatted(Arrays.stream(draws).filter(n -> n > 0).count(), draws.length),
              Arrays.stream(draws).max().orElse(0)));
    }
  }

  private static String name(ClientDistribution crowd) {
    return switch (crowd) {
      case SCATTERED -> "consecutive addresses, any port";
      case PORTS -> "few addresses, consecutive ports";
      case ADDRESSES -> "consecutive addresses, one port";
      case NETWORK -> "one /24, consecutive ports";
      case RANDOM -> "any address, any port";
    };
  }

  private static void plane(Map<ClientDistribution, long[]> lost, int first, int draws) {
    try (DetachedPlane plane = DetachedPlane.withTestClock(Frames.PLANE);
        PacketSender sender = PacketSender.open(plane.plane(), Hook.XDP, 64, 64)) {
      plane.apply(Frames.table(ForwardingMethod.DR));
      plane.setClock(1000);

      for (int draw = first; draw < first + DRAWS; draw++) {
        for (ClientDistribution crowd : ClientDistribution.values()) {
          plane.resetConnections();
          sender.setClientDistribution(crowd);
          lost.computeIfAbsent(crowd, _ -> new long[draws])[draw] = lost(plane, sender);
        }
      }
    }
  }

  private static long lost(DetachedPlane plane, PacketSender sender) {
    send(plane, sender, Frames.SYN);
    send(plane, sender, Frames.ACK);
    long before = plane.forwardedPackets();
    send(plane, sender, Frames.ACK);
    return CLIENTS - (plane.forwardedPackets() - before);
  }

  private static void send(DetachedPlane plane, PacketSender sender, int flags) {
    byte[] request = Frames.request(ForwardingMethod.DR, false);
    sender.useRequests(flags == Frames.SYN ? Frames.syn(request) : request);
    sender.setClients(CLIENTS, true);
    double _ = sender.send(plane.xdp(), CLIENTS);
  }
}
