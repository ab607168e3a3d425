package dev.sluice.bench.packet;

import dev.sluice.bench.packet.Rounds.Candidate;
import dev.sluice.bench.packet.Rounds.Kind;
import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Table;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.DoubleSupplier;

/**
 * Nanoseconds per packet with full NAT, IPv4 at XDP, beside direct routing in the same rounds. Each
 * variant has a plane of its own. The rows are {@code syn} and the numbers of connections. Root.
 */
public final class FullNatBench {
  private static final int ROOM = 1 << 20;
  private static final List<Integer> CONNECTIONS = List.of(1, 1 << 14, 1 << 17, 1 << 19);
  private static final int MANY_ADDRESSES = 250;

  /** The clients' first sequence number. */
  private static final int FIRST = 1000;

  private FullNatBench() {}

  /** Prints the figures. */
  public static void run(Run run) {
    TestRunNetwork.around(() -> {
      if (run.includes("syn")) {
        syns(run);
      }
      List<Integer> rows = CONNECTIONS.stream().filter(n -> run.includes(n.toString())).toList();
      if (!rows.isEmpty()) {
        established(run, rows);
      }
    });
  }

  /**
   * Prints what {@code redispatch} adds. The rows are {@code DR}, {@code NAT} and {@code FULLNAT}.
   */
  public static void redispatch(Run run) {
    TestRunNetwork.around(() -> {
      try (Table table = run.table("method", "packet", "ns without", "ns with", "ratio")) {
        for (var service :
            List.of(
                Frames.direct("wrr", 4), Frames.service(ForwardingMethod.NAT, false), plain())) {
          String method = service.reals().getFirst().method().name();
          if (run.includes(method)) {
            redispatch(run, table, method, service);
          }
        }
      }
    });
  }

  private static void redispatch(
      Run run, Table table, String method, ServiceTable.Service service) {
    // One plane for both, as its place in memory changes the figures by more than the line does.
    try (Variant variant = new Variant(service)) {
      BiConsumer<String, DoubleSupplier> row =
          (packet, block) -> {
            Map<String, DoubleSupplier> blocks = new LinkedHashMap<>();
            for (boolean on : List.of(false, true)) {
              blocks.put(
                  on ? "with" : "without",
                  () -> {
                    variant.plane.apply(
                        new ServiceTable(
                            List.of(service.with(service.features().withRedispatch(on)))));
                    return block.getAsDouble();
                  });
            }
            Figures net = Figures.inTurn(2, run.number(61, 21), blocks);
            table.row(
                method,
                packet,
                net.inner("without"),
                net.inner("with"),
                net.ratio("with", "without"));
          };
      variant.establish(1 << 14, false);
      row.accept("established", variant::requests);
      row.accept("SYN", variant::answeredSyns);
      row.accept("SYN in a flood", variant.flooded());
    }
  }

  static ServiceTable.Service plain() {
    return Frames.fullNat(1, MANY_ADDRESSES, ClientAddress.HIDDEN);
  }

  private static void syns(Run run) {
    try (Variant direct = new Variant(Frames.direct("wrr", 4));
        Variant many = new Variant(plain());
        Variant one = new Variant(Frames.fullNat(4, 1, ClientAddress.HIDDEN));
        Table table = run.table("every packet a SYN", "ns", "/ DR")) {
      Map<String, DoubleSupplier> blocks = new LinkedHashMap<>();
      blocks.put("DR", direct.flooded());
      blocks.put("FNAT, 250 local addresses, one server", many.flooded());
      blocks.put("FNAT, one local address, four servers", one.flooded());
      Figures net = Figures.inTurn(2, run.number(31, 9), blocks);
      net.names().forEach(name -> table.row(name, net.inner(name), net.ratio(name, "DR")));
    }
  }

  private static void established(Run run, List<Integer> rows) {
    try (Variant direct = new Variant(Frames.direct("wrr", 4));
        Variant plain = new Variant(plain());
        Variant proxy = new Variant(Frames.fullNat(1, MANY_ADDRESSES, ClientAddress.PROXY_V2));
        Variant reused = new Variant(plain());
        Table table = run.table("connections", "packet", "ns", "ratio", "to")) {
      for (int clients : rows) {
        direct.establish(clients, false);
        plain.establish(clients, false);
        proxy.establish(clients, false);
        reused.establish(clients, true);
        Map<String, DoubleSupplier> blocks = new LinkedHashMap<>();
        blocks.put("DR", direct::requests);
        blocks.put("FNAT request", plain::requests);
        blocks.put("PROXY request", proxy::requests);
        blocks.put("reused port, request", reused::requests);
        blocks.put("FNAT reply", plain::replies);
        blocks.put("PROXY reply", proxy::replies);
        blocks.put("reused port, reply", reused::replies);
        Figures net = Figures.inTurn(1, run.number(31, 5), blocks);
        for (String name : net.names()) {
          String base =
              switch (name) {
                case "DR", "FNAT request" -> "DR";
                case "FNAT reply" -> "FNAT request";
                default -> name.endsWith("reply") ? "FNAT reply" : "FNAT request";
              };
          table.row(clients, name, net.inner(name), net.ratio(name, base), base);
        }
      }
    }
  }

  /** A plane with one service, and its clients and servers. */
  static final class Variant implements AutoCloseable {
    private final boolean translates;
    private final DetachedPlane plane;
    private final PacketSender sender;
    private final Rounds rounds;
    private final Candidate request;
    private final Candidate reply;
    private int clients;

    Variant(ServiceTable.Service service) {
      this(service, ROOM);
    }

    /** With tables for so many connections, half of which it can establish. */
    Variant(ServiceTable.Service service, int room) {
      ForwardingMethod method = service.reals().getFirst().method();
      translates = method.translates();
      boolean fullNat = method == ForwardingMethod.FULLNAT;
      plane = DetachedPlane.open(Frames.PLANE.withTables(room, ROOM / 4).withFullNat(fullNat));
      plane.apply(new ServiceTable(List.of(service)));
      sender = PacketSender.recording(plane.plane(), room / 2);
      rounds = new Rounds(plane, sender, 0);
      byte[] frame = Frames.stamped(Frames.request(method, false));
      request = new Candidate("request", plane.xdp(), Frames.numbered(frame, FIRST + 1, 5001));
      // It acknowledges a request, and so any header in front of that.
      reply = new Candidate("reply", plane.xdp(), Kind.REPLIES, Frames.numbered(frame, 5001, 500));
    }

    /** Fills the table of half-open connections; blocks of further SYNs. */
    DoubleSupplier flooded() {
      rounds.fill(List.of(request), ROOM);
      return () -> rounds.blockOfNew(request);
    }

    /** A block of SYNs, whose handshakes are then completed. */
    double answeredSyns() {
      int count = 2048;
      sender.requests(Frames.syn(Frames.numbered(request.frame(), FIRST, 0)));
      sender.clients(1 << 30, true, clients);
      double own = sender.send(sender.reference("r0_nothing"), count);
      sender.clients(1 << 30, true, clients);
      double all = sender.send(plane.xdp(), count);
      handshake(clients, count);
      clients += count;
      return all - own;
    }

    double requests() {
      return rounds.blockAtRandom(request, clients);
    }

    double replies() {
      return rounds.blockAtRandom(reply, clients);
    }

    /**
     * Opens connections until there are so many.
     *
     * @param reused each follows another one on its local port, so that its numbers are shifted
     */
    void establish(int all, boolean reused) {
      for (int first = clients; first < all; first += Rounds.AT_ONCE) {
        int count = Math.min(Rounds.AT_ONCE, all - first);
        handshake(first, count);
        if (reused) {
          send(request, Frames.FIN | Frames.ACK, first, count);
          send(reply, Frames.RST, first, count);
          handshake(first, count);
          if (sender.recordedSequence(first) == FIRST) {
            throw new IllegalStateException("the numbers on a reused port are not shifted");
          }
        }
      }
      clients = all;
      Run.pass(Duration.ofMillis(600));
      send(request, Frames.ACK, 0, all);
      plane.settle();
    }

    private void handshake(int first, int count) {
      byte[] syn = Frames.syn(Frames.numbered(request.frame(), FIRST, 0));
      sender.requests(syn);
      sender.clients(1 << 30, true, first);
      sender.record(plane.xdp(), count);
      if (translates) {
        send(
            new Candidate("SYN-ACK", plane.xdp(), Kind.REPLIES, Frames.numbered(syn, 5000, 1)),
            Frames.SYN | Frames.ACK,
            first,
            count);
      }
      send(
          new Candidate("ACK", plane.xdp(), Kind.WRAPPED, request.frame()),
          Frames.ACK,
          first,
          count);
      if (translates) {
        send(reply, Frames.ACK, first, count);
      }
    }

    private void send(Candidate packets, int flags, int first, int count) {
      Verdicts verdicts = new Verdicts(plane);
      packets.prepare(sender, flags);
      sender.clients(1 << 30, true, first);
      double _ = sender.send(plane.xdp(), count);
      verdicts.requireForwarded(packets.name(), count);
    }

    @Override
    public void close() {
      sender.close();
      plane.close();
    }
  }
}
