package dev.sluice.bench.packet;

import dev.sluice.bench.packet.PacketTimer.Candidate;
import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Measurements;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.Hook;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.DoubleSupplier;

/**
 * The benchmark {@code plane-cores}: how the cost per packet changes from one core to all cores at
 * once, for IPv4 at XDP. In the control measurement each core has its own data plane, which shows
 * how well the host scales when nothing is shared. The last output line is the scaling factor for
 * SYNs with {@code wrr}. Needs root.
 */
public final class CoresBench {
  /** Established connections of each core. */
  private static final int ESTABLISHED = 1 << 13;

  private static final String ONE = "one";
  private static final String ALL = "all";
  private static final String CONTROL = "control";

  /** A service, and whether its packets are SYNs or those of established connections. */
  private record Row(String name, ServiceTable.Service service, boolean syns) {
    ForwardingMethod method() {
      return service.reals().getFirst().method();
    }
  }

  private final BenchRun run;
  private final int processors = Runtime.getRuntime().availableProcessors();
  private final Map<String, Double> factors = new HashMap<>();

  private CoresBench(BenchRun run) {
    this.run = run;
  }

  /** Prints the figures. */
  public static void run(BenchRun run) {
    new CoresBench(run).print();
  }

  private void print() {
    List<Row> rows =
        List.of(
            new Row("wrr", Frames.direct("wrr", 4), true),
            new Row("wlc", Frames.direct("wlc", 4), true),
            new Row("wlc-100", Frames.direct("wlc", 100), true),
            new Row("maglev", Frames.direct("maglev", 4), true),
            new Row("fullnat", Frames.fullNat(1, 250, ClientAddress.HIDDEN), true),
            new Row("established", Frames.direct("wrr", 4), false));
    try (Table table =
        run.table(
            "row",
            "packets",
            "one core, ns",
            processors + " cores, ns on each",
            "all / one",
            "control",
            "all / control")) {
      rows.stream().filter(row -> run.includes(row.name)).forEach(row -> measure(table, row));
    }
    if (run.includes("servers")) {
      servers();
    }
    if (factors.containsKey("wrr")) {
      run.out().printf(Locale.ROOT, "scaling %.2f%n", factors.get("wrr"));
    }
  }

  private static DetachedPlane plane(ServiceTable.Service service) {
    DetachedPlane plane = PacketBench.plane(1 << 20, service.reals().getFirst().method());
    plane.apply(new ServiceTable(List.of(service)));
    return plane;
  }

  /** On one core, a SYN of wlc with many servers and with few. */
  private void servers() {
    DetachedPlane few = plane(Frames.direct("wlc", 4));
    DetachedPlane many = plane(Frames.direct("wlc", 100));
    try (few;
        many;
        PacketSender toFew = PacketSender.open(few.plane(), Hook.XDP, 1, 1);
        PacketSender toMany = PacketSender.open(many.plane(), Hook.XDP, 1, 1)) {
      Measurements net =
          Measurements.interleaved(
              2,
              run.fullOrQuick(31, 9),
              Map.of("few", flooded(few, toFew), "many", flooded(many, toMany)));
      run.text(
          "A SYN of wlc on one core: 4 servers %s ns, 100 servers %s ns, ratio %s",
          net.percentileSpread("few"), net.percentileSpread("many"), net.ratio("many", "few"));
    }
  }

  private static DoubleSupplier flooded(DetachedPlane plane, PacketSender sender) {
    PacketTimer rounds = new PacketTimer(plane, sender, 0);
    Candidate syns = new Candidate("wlc", plane.xdp(), Frames.request(ForwardingMethod.DR, false));
    rounds.fill(List.of(syns), 1 << 19);
    return () -> rounds.blockOfNew(syns);
  }

  private void measure(Table table, Row row) {
    List<DetachedPlane> planes = new ArrayList<>();
    List<SenderCore> sharing = new ArrayList<>();
    List<SenderCore> apart = new ArrayList<>();
    try {
      for (int i = 0; i < processors; i++) {
        planes.add(plane(row.service));
      }
      for (int i = 0; i < processors; i++) {
        sharing.add(new SenderCore(i, planes.getFirst()));
        apart.add(new SenderCore(i, planes.get(i)));
        fill(apart.get(i), row);
        aim(sharing.get(i), i, row);
        aim(apart.get(i), processors + i, row);
      }
      Map<String, DoubleSupplier> blocks = new LinkedHashMap<>();
      blocks.put(ONE, () -> SenderCore.together(sharing.subList(0, 1)));
      blocks.put(ALL, () -> SenderCore.together(sharing));
      blocks.put(CONTROL, () -> SenderCore.together(apart));
      Measurements net = Measurements.shuffled(0, run.fullOrQuick(31, 11), blocks);
      Spread factor = factor(net, ALL);
      factors.put(row.name, factor.median());
      table.row(
          row.name,
          row.syns ? "SYNs" : "data",
          net.percentileSpread(ONE),
          net.percentileSpread(ALL),
          factor.asRatio(),
          factor(net, CONTROL).asRatio(),
          Spread.ofPercentiles(net.ratios(CONTROL, ALL)).asRatio());
    } finally {
      sharing.forEach(SenderCore::close);
      apart.forEach(SenderCore::close);
      planes.forEach(DetachedPlane::close);
    }
  }

  /** Packets per second of all cores, divided by those of one. */
  private Spread factor(Measurements net, String name) {
    return Spread.ofPercentiles(
        net.ratios(ONE, name).stream().map(ratio -> ratio * processors).toList());
  }

  /** Fills the plane's table. Each plane gets the connections of all cores, so all are alike. */
  private void fill(SenderCore core, Row row) {
    PacketTimer rounds = new PacketTimer(core.plane, core.sender, 0);
    Candidate packets =
        new Candidate(row.name, core.plane.xdp(), Frames.request(row.method(), false));
    if (row.syns) {
      rounds.fill(List.of(packets), 1 << 19);
      return;
    }
    int clients = ESTABLISHED * Integer.highestOneBit(2 * processors - 1);
    // Open the connections in random order, or the first core's connections would get the best
    // slots.
    for (int flags : new int[] {Frames.SYN, Frames.ACK}) {
      packets.prepare(core.sender, flags);
      core.sender.setClients(clients, false);
      double _ = core.sender.send(packets.program(), 4 * clients);
    }
    rounds.establish(List.of(packets), clients);
  }

  /** Gives the core clients of its own. */
  private void aim(SenderCore core, int number, Row row) {
    byte[] frame = Frames.request(row.method(), false);
    if (row.syns) {
      core.sender.useRequests(Frames.syn(frame));
      core.sender.setClients(1 << 30, true, (4 + number) << 22);
    } else {
      core.sender.useRequests(frame);
      core.sender.setClients(ESTABLISHED, false, number % processors * ESTABLISHED);
    }
  }
}
