package dev.sluice.bench.traffic;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Measurements;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.lab.Await;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabException;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.LabProcess;
import dev.sluice.plane.xdp.options.XdpMode;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The benchmarks {@code plane-traffic} and {@code plane-connections}, which send real traffic
 * through a director: small packets ({@link DriverPacketRates}), bulk TCP with iperf3, and short
 * connections ({@link ConnectionRates}). sluice is compared with plain routing and with other load
 * balancers, in interleaved rounds and each in its own network. Needs root.
 */
public final class TrafficBench {
  static final int HTTP = 80;
  static final int IPERF = 5201;
  static final int UDP = 9000;
  private static final Duration START_TIMEOUT = Duration.ofSeconds(30);
  private static final Pattern RECEIVED =
      Pattern.compile("\"sum_received\":[^}]*\"bits_per_second\":\\s*([0-9.e+]+)");

  private TrafficBench() {}

  /** Prints the figures; the rows are {@code driver} and {@code bulk}. */
  public static void run(BenchRun run) {
    int rounds = run.fullOrQuick(5, 1);
    if (run.includes("driver")) {
      DriverPacketRates.run(run, rounds);
    }
    run.text("Goals for sluice: 0.95 of R1, 1.5 of ip_forward.");
    if (run.includes("bulk")) {
      bulk(run, rounds);
    }
  }

  /** Prints how many short connections a second go through each kind of director. */
  public static void connections(BenchRun run) {
    ConnectionRates.run(run, run.fullOrQuick(15, 3));
  }

  private static void bulk(BenchRun run, int rounds) {
    try (Lab lab = Lab.open()) {
      TriangleTopology routed = new TriangleTopology(lab, "ro");
      routed.route();
      TriangleTopology net = new TriangleTopology(lab, "sl");
      for (TriangleTopology each : List.of(routed, net)) {
        LabProcess server = each.server.start("iperf3", List.of("iperf3", "-s"));
        Await.until(
            "iperf3 listens",
            START_TIMEOUT,
            () -> each.server.isListening(TriangleTopology.VIP, IPERF),
            server::log);
      }
      String seconds = Integer.toString(run.fullOrQuick(3, 1));
      Measurements figures;
      try (Balancer balancer = Balancer.on(net.director, XdpMode.AUTO)) {
        Map<String, DoubleSupplier> streams = new LinkedHashMap<>();
        for (String count : List.of("1", "4")) {
          streams.put("ip_forward, " + count, () -> megabits(routed.client, count, seconds));
          streams.put(
              "sluice, " + count,
              () -> {
                balancer.tick();
                return megabits(net.client, count, seconds);
              });
        }
        figures = Measurements.interleaved(0, rounds, streams);
      }
      try (Table table =
          run.table("streams", "ip_forward, Mbit/s", "sluice, Mbit/s", "ratio", "goal")) {
        for (String count : List.of("1", "4")) {
          Spread routedRate = figures.spread("ip_forward, " + count);
          Spread sluiceRate = figures.spread("sluice, " + count);
          table.row(count, routedRate, sluiceRate, sluiceRate.median() / routedRate.median(), 0.9);
        }
      }
    }
  }

  private static double megabits(LabHost client, String streams, String seconds) {
    String text =
        client.exec("iperf3", "-J", "-c", TriangleTopology.VIP, "-t", seconds, "-P", streams);
    // With several streams its JSON has a key twice, which a parser may refuse.
    Matcher received = RECEIVED.matcher(text);
    if (!received.find()) {
      throw new LabException("iperf3 did not say how much arrived: " + text);
    }
    return Double.parseDouble(received.group(1)) / 1e6;
  }
}
