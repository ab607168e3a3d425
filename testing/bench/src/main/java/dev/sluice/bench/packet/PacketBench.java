package dev.sluice.bench.packet;

import dev.sluice.bench.packet.PacketTimer.Candidate;
import dev.sluice.bench.packet.PacketTimer.Kind;
import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Measurements;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.Hook;
import java.util.List;
import java.util.Locale;

/**
 * The benchmarks {@code packet}, {@code plane-packet} and {@code plane-methods}: the nanoseconds
 * per packet of the eBPF data plane, measured with the kernel's {@code BPF_PROG_TEST_RUN}. Needs
 * root.
 *
 * <p>Three reference programs run in the same rounds. R0 does nothing, and its time is subtracted
 * from all others. R1 is a bare redirect. R2 is a simple load balancer that uses the kernel's LRU
 * hash as its connection table.
 */
public final class PacketBench {
  private static final int CONNECTIONS = 1 << 20;
  private static final double GOAL = 0.45;
  private static final double GOAL_NEW = 0.35;

  private final BenchRun run;

  private PacketBench(BenchRun run) {
    this.run = run;
  }

  /** Prints direct routing of IPv4 at XDP, which takes a minute. */
  public static void brief(BenchRun run) {
    TestRunNetwork.around(() ->
        new PacketBench(run)
            .direct(Hook.XDP, false, CONNECTIONS, List.of(1, 1 << 14, 1 << 17, 1 << 19)));
  }

  /** Prints every method, family and hook. */
  public static void run(BenchRun run) {
    PacketBench bench = new PacketBench(run);
    TestRunNetwork.around(() -> {
      for (Hook hook : Hook.values()) {
        for (boolean ipv6 : new boolean[] {false, true}) {
          List<Integer> clients =
              hook == Hook.XDP ? List.of(1, 1 << 14, 1 << 17, 1 << 19) : List.of(1, 1 << 17);
          bench.direct(hook, ipv6, CONNECTIONS, clients);
        }
      }
      bench.direct(Hook.XDP, false, 8 * CONNECTIONS, List.of(4 * CONNECTIONS));

      bench.methods();
    });
  }

  /** Prints the forwarding methods, a part of {@link #run}. */
  public static void methods(BenchRun run) {
    TestRunNetwork.around(new PacketBench(run)::methods);
  }

  static DetachedPlane plane(int connections, ForwardingMethod... methods) {
    boolean fullNat = List.of(methods).contains(ForwardingMethod.FULLNAT);
    DetachedPlane plane =
        DetachedPlane.open(
            Frames.PLANE.withTables(connections, CONNECTIONS / 4).withFullNat(fullNat));
    plane.apply(Frames.table(methods));
    return plane;
  }

  private static BpfProgram program(DetachedPlane plane, Hook hook) {
    return hook == Hook.XDP ? plane.xdp() : plane.tc();
  }

  private void title(String what, Hook hook, boolean ipv6, String more) {
    run.text("%s, %s, %s%s:", what, ipv6 ? "IPv6" : "IPv4", hook == Hook.XDP ? "XDP" : "tc", more);
  }

  /**
   * Direct routing and the references. The plane's table is as large as its connections need, so
   * each table of figures has a plane of its own.
   */
  private void direct(Hook hook, boolean ipv6, int capacity, List<Integer> clients) {
    title(
        "Direct routing",
        hook,
        ipv6,
        String.format(Locale.ROOT, ", tables for %,d connections", capacity));
    try (DetachedPlane plane = plane(capacity, ForwardingMethod.DR);
        Table table =
            run.table(
                "connections", "hits", "R1, ns", "R2, ns", "sluice, ns", "/ R1", "/ R2", "goal")) {
      try (PacketSender sender = sender(plane, hook, ipv6, capacity)) {
        List<Candidate> candidates = candidates(plane, sender, hook, ipv6);
        PacketTimer measured = new PacketTimer(plane, sender, rounds());
        row(table, "every packet a SYN", "0 %", measured.allNew(candidates, capacity), GOAL_NEW);
      }
      // The reference's table is empty again.
      try (PacketSender sender = sender(plane, hook, ipv6, capacity)) {
        List<Candidate> candidates = candidates(plane, sender, hook, ipv6);
        PacketTimer measured = new PacketTimer(plane, sender, rounds());
        for (int count : clients) {
          measured.establish(candidates, count);
          String hits = hits(plane, sender, candidates.getLast());
          row(table, count, hits, measured.atRandom(candidates, count), GOAL);
        }
        row(table, "the same, beside them", "0 %", measured.allNew(candidates, capacity), GOAL_NEW);
        Candidate miss =
            new Candidate(
                "miss", program(plane, hook), Kind.FOREIGN, Frames.toUnknownAddress(ipv6));
        Spread net = measured.atRandom(List.of(miss), 1).percentileSpread("miss");
        table.row("no service's packet", "", "", "", net, "", "", "");
      }
    }
  }

  private int rounds() {
    return run.fullOrQuick(31, 5);
  }

  private static PacketSender sender(DetachedPlane plane, Hook hook, boolean ipv6, int capacity) {
    return PacketSender.open(plane.plane(), hook, ipv6 ? 64 : capacity, ipv6 ? capacity : 64);
  }

  /** The references, and the plane behind them. */
  private static List<Candidate> candidates(
      DetachedPlane plane, PacketSender sender, Hook hook, boolean ipv6) {
    byte[] request = Frames.request(ForwardingMethod.DR, ipv6);
    return List.of(
        new Candidate("R1", sender.referenceProgram("r1_swap"), request),
        new Candidate("R2", sender.referenceProgram("r2_lru"), request),
        new Candidate("sluice", program(plane, hook), request));
  }

  /** The share of random clients' packets that belong to a connection that the plane knows. */
  private static String hits(DetachedPlane plane, PacketSender sender, Candidate sluice) {
    int packets = 100_000;
    long before = plane.openedConnections();
    long forwarded = plane.forwardedPackets();
    sluice.prepare(sender, Frames.ACK);
    double _ = sender.send(sluice.program(), packets);
    long hits = plane.forwardedPackets() - forwarded - (plane.openedConnections() - before);
    return String.format(Locale.ROOT, "%.1f %%", 100.0 * hits / packets);
  }

  private static void row(Table table, Object what, String hits, Measurements net, double goal) {
    Spread r1 = net.percentileSpread("R1");
    Spread r2 = net.percentileSpread("R2");
    Spread sluice = net.percentileSpread("sluice");
    table.row(
        what,
        hits,
        r1,
        r2,
        sluice,
        sluice.median() / r1.median(),
        sluice.median() / r2.median(),
        goal);
  }

  private void methods() {
    try (DetachedPlane plane = plane(CONNECTIONS, ForwardingMethod.values())) {
      for (Hook hook : Hook.values()) {
        methods(plane, hook, false);
        methods(plane, hook, true);
      }
    }
    for (Hook hook : Hook.values()) {
      mixed(hook);
    }
  }

  /** What direct routing pays for a server with full NAT in its service. */
  private void mixed(Hook hook) {
    title("Direct routing in a service with full NAT", hook, false, "");
    try (DetachedPlane plane = plane(CONNECTIONS, ForwardingMethod.FULLNAT);
        PacketSender sender = PacketSender.open(plane.plane(), hook, 64, 64);
        Table table = run.table("connections", "DR, ns", "beside FNAT, ns", "difference")) {
      plane.apply(
          new ServiceTable(List.of(Frames.service(ForwardingMethod.DR, false), Frames.mixed())));
      BpfProgram program = program(plane, hook);
      List<Candidate> candidates =
          List.of(
              new Candidate("DR", program, Frames.request(ForwardingMethod.DR, false)),
              new Candidate("mixed", program, Frames.mixedRequest()));
      PacketTimer measured = new PacketTimer(plane, sender, rounds());
      for (int clients : new int[] {1, 1 << 17}) {
        measured.establish(candidates, clients);
        Measurements net = measured.atRandom(candidates, clients);
        Spread plain = net.percentileSpread("DR");
        Spread mixed = net.percentileSpread("mixed");
        table.row(clients, plain, mixed, mixed.median() - plain.median());
      }
    }
  }

  private void methods(DetachedPlane plane, Hook hook, boolean ipv6) {
    BpfProgram program = program(plane, hook);
    byte[] tunnelled = Frames.request(ForwardingMethod.TUN, ipv6);
    List<Candidate> candidates =
        List.of(
            new Candidate("DR", program, Frames.request(ForwardingMethod.DR, ipv6)),
            new Candidate("NAT", program, Frames.request(ForwardingMethod.NAT, ipv6)),
            new Candidate("answer", program, Kind.NAT_REPLIES, Frames.reply(ipv6)),
            new Candidate("FNAT", program, Frames.request(ForwardingMethod.FULLNAT, ipv6)),
            new Candidate("TUN", program, Kind.ENCAPSULATED, tunnelled));
    title("Methods", hook, ipv6, "");
    try (PacketSender sender = PacketSender.open(plane.plane(), hook, 64, 64)) {
      PacketTimer measured = new PacketTimer(plane, sender, rounds());
      try (Table table =
          run.table(
              "connections",
              "DR, ns",
              "NAT, ns",
              "NAT's answer, ns",
              "FNAT, ns",
              "TUN (IPIP), ns",
              "NAT - DR, goal 10",
              "FNAT - NAT, goal 10",
              "TUN - DR, goal 15")) {
        for (int clients : new int[] {1, 1 << 17}) {
          measured.establish(candidates, clients);
          Measurements net = measured.atRandom(candidates, clients);
          double direct = net.percentileSpread("DR").median();
          table.row(
              clients,
              net.percentileSpread("DR"),
              net.percentileSpread("NAT"),
              net.percentileSpread("answer"),
              net.percentileSpread("FNAT"),
              net.percentileSpread("TUN"),
              net.percentileSpread("NAT").median() - direct,
              net.percentileSpread("FNAT").median() - net.percentileSpread("NAT").median(),
              net.percentileSpread("TUN").median() - direct);
        }
      }
      if (hook == Hook.TC) {
        measureHeadroom(measured, sender, tunnelled, candidates.getLast());
        measured.establish(candidates, 1);
        apart(measured, candidates);
      }
    }
  }

  /**
   * Measures how much of the cost of TUN is the headroom for the tunnel header, which only the
   * kernel can add at tc.
   */
  private void measureHeadroom(
      PacketTimer measured, PacketSender sender, byte[] request, Candidate tunnel) {
    List<Candidate> candidates =
        List.of(
            new Candidate("R1", sender.referenceProgram("r1_swap"), request),
            new Candidate("room", sender.referenceProgram("r1_room"), Kind.ENCAPSULATED, request),
            tunnel);
    measured.establish(candidates, 1);
    Measurements net = measured.atRandom(candidates, 1);
    run.text(
        "R1: %s ns; with room for a header: %s; TUN: %s",
        net.percentileSpread("R1"), net.percentileSpread("room"), net.percentileSpread("TUN"));
  }

  /**
   * Measures the methods at tc with a separate test run for each packet. In a repeated run, an
   * encapsulated packet has to be decapsulated again, and a program that passes the tunnel header
   * to the kernel cannot encapsulate it a second time.
   */
  private void apart(PacketTimer measured, List<Candidate> candidates) {
    try (Table table =
        run.table("each packet in a run of its own", "DR, ns", "other, ns", "other - DR")) {
      for (String method : List.of("NAT", "TUN")) {
        Measurements net =
            measured.apart(
                candidates.stream()
                    .filter(c -> c.name().equals("DR") || c.name().equals(method))
                    .map(c -> new Candidate(c.name(), c.program(), c.frame()))
                    .toList());
        Spread direct = net.percentileSpread("DR");
        Spread other = net.percentileSpread(method);
        table.row(method, direct, other, other.median() - direct.median());
      }
    }
  }
}
