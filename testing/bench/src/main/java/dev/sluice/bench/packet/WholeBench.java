package dev.sluice.bench.packet;

import dev.sluice.bench.packet.FullNatBench.Variant;
import dev.sluice.bench.packet.Rounds.Candidate;
import dev.sluice.bench.packet.Rounds.Kind;
import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Table;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.Hook;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;

/**
 * Nanoseconds for whole connections, and for the packets that cost more than a busy connection's
 * requests. The rows are {@code short}, {@code silence}, {@code nat} and {@code fullnat}. Root.
 */
public final class WholeBench {
  private static final int MILLION = 1 << 20;

  private static final List<Boolean> IPV6 = List.of(false, true);
  private static final List<Hook> HOOKS = List.of(Hook.TC, Hook.XDP);

  private final Run run;
  private final int rounds;

  private WholeBench(Run run) {
    this.run = run;
    rounds = run.number(21, 9);
  }

  /** Prints the figures. */
  public static void run(Run run) {
    TestRunNetwork.around(new WholeBench(run)::measure);
  }

  private void measure() {
    if (run.includes("short")) {
      try (Table table = run.table("a short connection", "tc, ns", "XDP, ns")) {
        IPV6.forEach(ipv6 -> shortConnections(table, ipv6));
      }
    }
    if (Stream.of("silence", "nat", "fullnat").noneMatch(run::includes)) {
      return;
    }
    try (Table table = run.table("a million connections", "ns", "compared with, ns", "ratio")) {
      if (run.includes("silence")) {
        IPV6.forEach(ipv6 -> silence(table, ipv6));
      }
      if (run.includes("nat")) {
        IPV6.forEach(ipv6 -> nat(table, ipv6));
      }
      if (run.includes("fullnat")) {
        fullNat(table);
      }
    }
  }

  private void shortConnections(Table table, boolean ipv6) {
    try (DirectClients clients = new DirectClients(ipv6)) {
      clients.beginShortConnections();
      Map<String, DoubleSupplier> blocks = new LinkedHashMap<>();
      HOOKS.forEach(hook -> blocks.put(hook.name(), () -> clients.shortConnections(hook)));
      Figures net = Figures.inTurn(1, rounds, blocks);
      table.row(family(ipv6), net.inner(Hook.TC.name()), net.inner(Hook.XDP.name()));
    }
  }

  private void silence(Table table, boolean ipv6) {
    try (DirectClients clients = new DirectClients(ipv6)) {
      clients.establish(MILLION);
      clients.pass(10);
      for (Hook hook : HOOKS) {
        compare(
            table,
            name("after silence / busy", ipv6, hook),
            () -> clients.afterSilence(hook, true),
            () -> clients.afterSilence(hook, false));
      }
    }
  }

  private void nat(Table table, boolean ipv6) {
    try (DetachedPlane plane = PacketBench.plane(2 * MILLION, ForwardingMethod.NAT)) {
      for (Hook hook : HOOKS) {
        try (PacketSender sender = PacketSender.open(plane.plane(), hook, 64, 64)) {
          var program = hook == Hook.TC ? plane.tc() : plane.xdp();
          var request =
              new Candidate("request", program, Frames.request(ForwardingMethod.NAT, ipv6));
          var reply = new Candidate("reply", program, Kind.ANSWERS, Frames.answer(ipv6));
          Rounds blocks = new Rounds(plane, sender, 0);
          if (hook == HOOKS.getFirst()) {
            blocks.establish(List.of(request), MILLION);
          }
          compare(
              table,
              name("NAT reply / request", ipv6, hook),
              () -> blocks.blockAtRandom(reply, MILLION),
              () -> blocks.blockAtRandom(request, MILLION));
        }
      }
    }
  }

  private void fullNat(Table table) {
    try (Variant variant = new Variant(FullNatBench.plain(), 2 * MILLION)) {
      variant.establish(MILLION, false);
      compare(
          table,
          name("full NAT reply / request", false, Hook.XDP),
          variant::replies,
          variant::requests);
    }
  }

  private void compare(Table table, String name, DoubleSupplier block, DoubleSupplier base) {
    Figures net = Figures.inTurn(1, rounds, Map.of("block", block, "base", base));
    table.row(name, net.inner("block"), net.inner("base"), net.ratio("block", "base"));
  }

  private static String name(String what, boolean ipv6, Hook hook) {
    return "%s, %s, %s".formatted(what, family(ipv6), hook == Hook.TC ? "tc" : "XDP");
  }

  private static String family(boolean ipv6) {
    return ipv6 ? "IPv6" : "IPv4";
  }
}
