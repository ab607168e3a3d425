package dev.sluice.bench.packet;

import dev.sluice.bench.packet.FullNatBench.Variant;
import dev.sluice.bench.packet.PacketTimer.Candidate;
import dev.sluice.bench.packet.PacketTimer.Kind;
import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Measurements;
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
 * The benchmark {@code plane-whole}: the data plane's nanoseconds for a complete short connection,
 * and for the packets that cost more than the requests of a busy connection. These are the first
 * packet after an idle period, and the replies with NAT and full NAT. The rows are {@code short},
 * {@code silence}, {@code nat} and {@code fullnat}. Needs root.
 */
public final class ConnectionCostBench {
  private static final int MILLION = 1 << 20;

  private static final List<Boolean> IPV6 = List.of(false, true);
  private static final List<Hook> HOOKS = List.of(Hook.TC, Hook.XDP);

  private final BenchRun run;
  private final int rounds;

  private ConnectionCostBench(BenchRun run) {
    this.run = run;
    rounds = run.fullOrQuick(21, 9);
  }

  /** Prints the figures. */
  public static void run(BenchRun run) {
    TestRunNetwork.around(new ConnectionCostBench(run)::measure);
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
      Measurements net = Measurements.interleaved(1, rounds, blocks);
      table.row(
          family(ipv6),
          net.percentileSpread(Hook.TC.name()),
          net.percentileSpread(Hook.XDP.name()));
    }
  }

  private void silence(Table table, boolean ipv6) {
    try (DirectClients clients = new DirectClients(ipv6)) {
      clients.establish(MILLION);
      clients.advanceClock(10);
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
          var reply = new Candidate("reply", program, Kind.NAT_REPLIES, Frames.reply(ipv6));
          PacketTimer blocks = new PacketTimer(plane, sender, 0);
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
    Measurements net = Measurements.interleaved(1, rounds, Map.of("block", block, "base", base));
    table.row(
        name,
        net.percentileSpread("block"),
        net.percentileSpread("base"),
        net.ratio("block", "base"));
  }

  private static String name(String what, boolean ipv6, Hook hook) {
    return "%s, %s, %s".formatted(what, family(ipv6), hook == Hook.TC ? "tc" : "XDP");
  }

  private static String family(boolean ipv6) {
    return ipv6 ? "IPv6" : "IPv4";
  }
}
