package dev.sluice.bench.packet;

import dev.sluice.bench.packet.Rounds.Candidate;
import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.config.model.ForwardingMethod;
import dev.sluice.config.model.FullNat.ClientAddress;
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
 * The same packets on one core and on all at once, IPv4 at XDP. In the control each core has a
 * plane of its own, so it shows what the machine allows. The last line is the factor for the SYNs
 * of {@code wrr}. Root.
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

  private final Run run;
  private final int processors = Runtime.getRuntime().availableProcessors();
  private final Map<String, Double> factors = new HashMap<>();

  private CoresBench(Run run) {
    this.run = run;
  }

  /** Prints the figures. */
  public static void run(Run run) {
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
            "control")) {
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
      Figures net =
          Figures.inTurn(
              2,
              run.number(31, 9),
              Map.of("few", flooded(few, toFew), "many", flooded(many, toMany)));
      run.text(
          "A SYN of wlc on one core: 4 servers %s ns, 100 servers %s ns, ratio %s",
          net.inner("few"), net.inner("many"), net.ratio("many", "few"));
    }
  }

  private static DoubleSupplier flooded(DetachedPlane plane, PacketSender sender) {
    Rounds rounds = new Rounds(plane, sender, 0);
    Candidate syns = new Candidate("wlc", plane.xdp(), Frames.request(ForwardingMethod.DR, false));
    rounds.fill(List.of(syns), 1 << 19);
    return () -> rounds.blockOfNew(syns);
  }

  private void measure(Table table, Row row) {
    List<DetachedPlane> planes = new ArrayList<>();
    List<Core> sharing = new ArrayList<>();
    List<Core> apart = new ArrayList<>();
    try {
      for (int i = 0; i < processors; i++) {
        planes.add(plane(row.service));
      }
      for (int i = 0; i < processors; i++) {
        sharing.add(new Core(i, planes.getFirst()));
        apart.add(new Core(i, planes.get(i)));
        prepare(sharing.get(i), i, row);
        prepare(apart.get(i), i, row);
      }
      Map<String, DoubleSupplier> blocks = new LinkedHashMap<>();
      blocks.put(ONE, () -> net(sharing.subList(0, 1)));
      blocks.put(ALL, () -> net(sharing));
      blocks.put(CONTROL, () -> net(apart));
      Figures net = Figures.inTurn(0, run.number(21, 7), blocks);
      Spread factor = factor(net, ALL);
      factors.put(row.name, factor.median());
      table.row(
          row.name,
          row.syns ? "SYNs" : "data",
          net.inner(ONE),
          net.inner(ALL),
          factor.asRatio(),
          factor(net, CONTROL).asRatio());
    } finally {
      sharing.forEach(Core::close);
      apart.forEach(Core::close);
      planes.forEach(DetachedPlane::close);
    }
  }

  /** Packets per second of all cores, divided by those of one. */
  private Spread factor(Figures net, String name) {
    return Spread.inner(net.ratios(ONE, name).stream().map(ratio -> ratio * processors).toList());
  }

  /** Gives the core clients of its own, and fills the plane's table with them. */
  private static void prepare(Core core, int number, Row row) {
    byte[] frame = Frames.request(row.method(), false);
    frame[26] += (byte) number; // the first byte of the client's address
    Rounds rounds = new Rounds(core.plane, core.sender, 0);
    List<Candidate> packets = List.of(new Candidate(row.name, core.plane.xdp(), frame));
    if (row.syns) {
      rounds.fill(packets, 1 << 19);
    } else {
      rounds.establish(packets, ESTABLISHED);
      core.sender.clients(ESTABLISHED, false);
    }
  }

  private static double net(List<Core> cores) {
    double own = Core.together(cores, core -> core.sender.reference("r0_nothing"));
    return Core.together(cores, core -> core.plane.xdp()) - own;
  }
}
