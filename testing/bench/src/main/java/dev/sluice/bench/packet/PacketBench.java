package dev.sluice.bench.packet;

import dev.sluice.bench.packet.Rounds.Candidate;
import dev.sluice.bench.packet.Rounds.Kind;
import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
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
 * Nanoseconds per packet by the kernel's test-run, compared with reference programs of the same
 * run: nothing (R0, taken off from all others), a bare redirect (R1), a director with the kernel's
 * LRU hash as connection table (R2). Root.
 */
public final class PacketBench {
  private static final int CONNECTIONS = 1 << 20;
  private static final double GOAL = 0.45;
  private static final double GOAL_NEW = 0.35;

  private final Run run;

  private PacketBench(Run run) {
    this.run = run;
  }

  /** Prints direct routing of IPv4 at XDP, which takes a minute. */
  public static void brief(Run run) {
    TestRunNetwork.around(() ->
        new PacketBench(run)
            .direct(Hook.XDP, false, CONNECTIONS, List.of(1, 1 << 14, 1 << 17, 1 << 19)));
  }

  /** Prints every method, family and hook. */
  public static void run(Run run) {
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
  public static void methods(Run run) {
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
  private void direct(Hook hook, boolean ipv6, int room, List<Integer> clients) {
    title(
        "Direct routing",
        hook,
        ipv6,
        String.format(Locale.ROOT, ", tables for %,d connections", room));
    try (DetachedPlane plane = plane(room, ForwardingMethod.DR);
        Table table =
            run.table(
                "connections", "hits", "R1, ns", "R2, ns", "sluice, ns", "/ R1", "/ R2", "goal")) {
      try (PacketSender sender = sender(plane, hook, ipv6, room)) {
        List<Candidate> candidates = candidates(plane, sender, hook, ipv6);
        Rounds measured = new Rounds(plane, sender, rounds());
        row(table, "every packet a SYN", "0 %", measured.allNew(candidates, room), GOAL_NEW);
      }
      // The reference's table is empty again.
      try (PacketSender sender = sender(plane, hook, ipv6, room)) {
        List<Candidate> candidates = candidates(plane, sender, hook, ipv6);
        Rounds measured = new Rounds(plane, sender, rounds());
        for (int count : clients) {
          measured.establish(candidates, count);
          String hits = hits(plane, sender, candidates.getLast());
          row(table, count, hits, measured.atRandom(candidates, count), GOAL);
        }
        row(table, "the same, beside them", "0 %", measured.allNew(candidates, room), GOAL_NEW);
        Candidate miss =
            new Candidate("miss", program(plane, hook), Kind.FOREIGN, Frames.stranger(ipv6));
        Spread net = measured.atRandom(List.of(miss), 1).inner("miss");
        table.row("no service's packet", "", "", "", net, "", "", "");
      }
    }
  }

  private int rounds() {
    return run.number(31, 5);
  }

  private static PacketSender sender(DetachedPlane plane, Hook hook, boolean ipv6, int room) {
    return PacketSender.open(plane.plane(), hook, ipv6 ? 64 : room, ipv6 ? room : 64);
  }

  /** The references, and the plane behind them. */
  private static List<Candidate> candidates(
      DetachedPlane plane, PacketSender sender, Hook hook, boolean ipv6) {
    byte[] request = Frames.request(ForwardingMethod.DR, ipv6);
    return List.of(
        new Candidate("R1", sender.reference("r1_swap"), request),
        new Candidate("R2", sender.reference("r2_lru"), request),
        new Candidate("sluice", program(plane, hook), request));
  }

  /** The share of random clients' packets that belong to a connection that the plane knows. */
  private static String hits(DetachedPlane plane, PacketSender sender, Candidate ours) {
    int packets = 100_000;
    long before = plane.opened();
    long forwarded = plane.forwarded();
    ours.prepare(sender, Frames.ACK);
    double _ = sender.send(ours.program(), packets);
    long hits = plane.forwarded() - forwarded - (plane.opened() - before);
    return String.format(Locale.ROOT, "%.1f %%", 100.0 * hits / packets);
  }

  private static void row(Table table, Object what, String hits, Figures net, double goal) {
    Spread r1 = net.inner("R1");
    Spread r2 = net.inner("R2");
    Spread ours = net.inner("sluice");
    table.row(
        what, hits, r1, r2, ours, ours.median() / r1.median(), ours.median() / r2.median(), goal);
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
      Rounds measured = new Rounds(plane, sender, rounds());
      for (int clients : new int[] {1, 1 << 17}) {
        measured.establish(candidates, clients);
        Figures net = measured.atRandom(candidates, clients);
        Spread plain = net.inner("DR");
        Spread mixed = net.inner("mixed");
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
            new Candidate("answer", program, Kind.ANSWERS, Frames.answer(ipv6)),
            new Candidate("FNAT", program, Frames.request(ForwardingMethod.FULLNAT, ipv6)),
            new Candidate("TUN", program, Kind.WRAPPED, tunnelled));
    title("Methods", hook, ipv6, "");
    try (PacketSender sender = PacketSender.open(plane.plane(), hook, 64, 64)) {
      Rounds measured = new Rounds(plane, sender, rounds());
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
          Figures net = measured.atRandom(candidates, clients);
          double direct = net.inner("DR").median();
          table.row(
              clients,
              net.inner("DR"),
              net.inner("NAT"),
              net.inner("answer"),
              net.inner("FNAT"),
              net.inner("TUN"),
              net.inner("NAT").median() - direct,
              net.inner("FNAT").median() - net.inner("NAT").median(),
              net.inner("TUN").median() - direct);
        }
      }
      if (hook == Hook.TC) {
        room(measured, sender, tunnelled, candidates.getLast());
        measured.establish(candidates, 1);
        apart(measured, candidates);
      }
    }
  }

  /** At tc only the kernel can make room for a tunnel's header: how much of TUN that is. */
  private void room(Rounds measured, PacketSender sender, byte[] request, Candidate tunnel) {
    List<Candidate> candidates =
        List.of(
            new Candidate("R1", sender.reference("r1_swap"), request),
            new Candidate("room", sender.reference("r1_room"), Kind.WRAPPED, request),
            tunnel);
    measured.establish(candidates, 1);
    Figures net = measured.atRandom(candidates, 1);
    run.text(
        "R1: %s ns; with room for a header: %s; TUN: %s",
        net.inner("R1"), net.inner("room"), net.inner("TUN"));
  }

  /**
   * The methods at tc where each packet has a run of its own. In a row a wrapped one has to be
   * unwrapped, and a program that gives the kernel the tunnel's header cannot wrap it again.
   */
  private void apart(Rounds measured, List<Candidate> candidates) {
    try (Table table =
        run.table("each packet in a run of its own", "DR, ns", "other, ns", "other - DR")) {
      for (String method : List.of("NAT", "TUN")) {
        Figures net =
            measured.apart(
                candidates.stream()
                    .filter(c -> c.name().equals("DR") || c.name().equals(method))
                    .map(c -> new Candidate(c.name(), c.program(), c.frame()))
                    .toList());
        Spread direct = net.inner("DR");
        Spread other = net.inner(method);
        table.row(method, direct, other, other.median() - direct.median());
      }
    }
  }
}
