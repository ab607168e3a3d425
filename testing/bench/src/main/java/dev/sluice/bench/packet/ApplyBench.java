package dev.sluice.bench.packet;

import dev.sluice.bench.packet.Rounds.Candidate;
import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Table;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.Hook;
import dev.sluice.plane.xdp.options.Options;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The control side of the plane: a table of 10,000 services with 10 servers each put into the
 * kernel, one server of it changed, the housekeeping of a second, and a plane with 4 million
 * connections taken over. Attached to nothing. Root.
 */
public final class ApplyBench {
  private static final int SERVICES = 10_000;
  private static final int SERVERS = 10;
  private static final int CONNECTIONS = 1 << 22;

  private ApplyBench() {}

  /** Prints the figures. */
  public static void run(Run run) {
    TestRunNetwork.around(() -> {
      try (Table table = run.figures("what")) {
        services(run.number(3, 1)).rows(table);
        connections(run.number(7, 2)).rows(table);
      }
    });
  }

  private static Figures services(int rounds) {
    Options options =
        Frames.PLANE.withLimits(
            2 * SERVICES, 2 * SERVICES * SERVERS, SERVICES * SERVERS * 32, 16384);
    Figures figures = new Figures();
    ServiceTable whole = table(1);
    ServiceTable changed = table(2);
    for (int i = 0; i < rounds; i++) {
      try (DetachedPlane plane = DetachedPlane.open(options)) {
        Runnable apply = () -> plane.plane().apply(whole);
        figures.add("10,000 services of 10 servers, first apply, ms", Run.millis(apply));
        for (int j = 0; j < 5; j++) {
          Runnable change = () -> plane.plane().apply(changed);
          figures.add("one server's weight changed, ms", Run.millis(change));
          figures.add("one server's weight changed, ms", Run.millis(apply));
          figures.add("the same table again, ms", Run.millis(apply));
          figures.add("the housekeeping of a second, ms", Run.millis(plane.plane()::tick));
        }
      }
    }
    return figures;
  }

  /** A plane with 4 million connections. */
  private static Figures connections(int rounds) {
    Options options = Frames.PLANE.withTables(2 * CONNECTIONS, CONNECTIONS / 2);
    Figures figures = new Figures();
    try (DetachedPlane plane = DetachedPlane.pinned(options)) {
      plane.apply(Frames.table(ForwardingMethod.DR));
      try (PacketSender sender = PacketSender.open(plane.plane(), Hook.XDP, 64, 64)) {
        byte[] request = Frames.request(ForwardingMethod.DR, false);
        for (int i = 1; i <= 9; i++) {
          figures.add(
              "connections opened a second, one processor", opened(plane, sender, request, i));
        }
        figures.add("memory per connection, bytes", plane.bytesPerConnection());
        new Rounds(plane, sender, 1)
            .establish(List.of(new Candidate("", plane.xdp(), request)), CONNECTIONS);
      }
      long held = plane.connections();
      for (int i = 0; i < rounds; i++) {
        long begin = System.nanoTime();
        try (DetachedPlane second = DetachedPlane.pinned(options)) {
          figures.add("taking over all 4 million connections, ms", Run.millisSince(begin));
          figures.add("the first housekeeping with them, ms", Run.millis(second.plane()::tick));
          if (!second.plane().status().adopted() || plane.connections() != held) {
            throw new IllegalStateException("the second plane did not take over the first one's");
          }
        }
      }
      plane.plane().remove();
    }
    return figures;
  }

  /** Connections opened in a second by a SYN and an ACK each; the sender's own time counts, too. */
  private static double opened(
      DetachedPlane plane, PacketSender sender, byte[] request, int round) {
    int clients = 1 << 16;
    double nanos = 0;
    for (int flags : new int[] {Frames.SYN, Frames.ACK}) {
      sender.requests(request);
      sender.flags(flags);
      sender.clients(1 << 30, true, (1 << 24) + round * clients);
      nanos += sender.send(plane.xdp(), clients);
    }
    return 1e9 / nanos;
  }

  /** The weight is that of one server in the middle. */
  private static ServiceTable table(int weight) {
    List<ServiceTable.Service> services = new ArrayList<>();
    for (int s = 0; s < SERVICES; s++) {
      List<Real> reals = new ArrayList<>();
      for (int r = 0; r < SERVERS; r++) {
        int number = s * SERVERS + r;
        int w = number == SERVICES * SERVERS / 2 ? weight : 1;
        reals.add(
            new Real(
                new RealKey(address(10 << 24 | 1 << 20 | number), 80), w, ForwardingMethod.DR));
      }
      var key = new VirtualServer.Key(address(0xc6120000 + s), 80, Protocol.TCP);
      services.add(new ServiceTable.Service(key, "wrr", reals));
    }
    return new ServiceTable(services);
  }

  private static InetAddress address(int bits) {
    return Addresses.of(ByteBuffer.allocate(4).putInt(bits).array());
  }
}
