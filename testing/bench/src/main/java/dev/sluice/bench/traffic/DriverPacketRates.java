package dev.sluice.bench.traffic;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Measurements;
import dev.sluice.lab.Await;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.bpf.BpfLink;
import dev.sluice.linux.process.ThreadScheduling;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.Hook;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.stream.IntStream;

/**
 * Measures how many 64-byte UDP packets per second each of the {@link Forwarders} handles, for
 * {@link TrafficBench}.
 *
 * <p>The packets circulate. The director forwards them to the server, where an XDP program
 * redirects them to the client, where another one sends them to the director as if they were new.
 * They therefore arrive as from a network card's driver, without a socket buffer, and no generator
 * has to produce them. One processor does all of the work.
 */
final class DriverPacketRates {
  private static final Duration START_TIMEOUT = Duration.ofSeconds(10);

  /** The number of packets that a veth device queues. */
  private static final int PACKETS = 256;

  private static final int CPU = Runtime.getRuntime().availableProcessors() - 1;

  /** The column of softirq time in /proc/stat, and its unit: proc_stat(5). */
  private static final int SOFTIRQ = 7;

  private static final double USER_HZ = 100;

  /**
   * A director and the packets that circulate through it.
   *
   * @param start the program that sends packets out of the client's device towards the director
   */
  private record Circle(
      Forwarders.Forwarder forwarder, PacketSender start, int ifindex, List<byte[]> frames) {}

  private DriverPacketRates() {}

  /** Prints the figures: a second for each in every round. */
  static void run(BenchRun run, int rounds) {
    try (Lab lab = Lab.open();
        Forwarders forwarders = new Forwarders(lab)) {
      Map<String, DoubleSupplier> circles = new LinkedHashMap<>();
      forwarders
          .all()
          .forEach((name, forwarder) -> {
            Circle circle = circle(forwarders, forwarder);
            circles.put(name, () -> rate(name, circle) / 1000);
          });
      Forwarders.print(
          run, "64-byte packets from a driver", Measurements.interleaved(1, rounds, circles));
    }
  }

  private static Circle circle(Forwarders forwarders, Forwarders.Forwarder forwarder) {
    TriangleTopology net = forwarder.net();
    // A device takes frames from a driver when it has a program or GRO.
    net.director.exec("ethtool", "-K", "eth0", "gro", "on");
    PacketSender back = forwarders.keep(PacketSender.openStandalone(Hook.XDP));
    back.setRedirectDevice(net.server.ifindex("eth1"));
    attach(forwarders, net.server, "eth0", back, "r1_swap");
    PacketSender start = forwarders.keep(PacketSender.openStandalone(Hook.XDP));
    int ifindex = net.client.ifindex("eth0");
    start.setRedirectDevice(ifindex);
    attach(forwarders, net.client, "eth1", start, "again");
    MacAddress from = Forwarders.mac(net.client, "eth0");
    MacAddress to = Forwarders.mac(net.director, "eth0");
    List<byte[]> frames =
        IntStream.range(0, PACKETS).mapToObj(client -> Forwarders.frame(from, to, client)).toList();
    return new Circle(forwarder, start, ifindex, frames);
  }

  private static void attach(
      Forwarders forwarders, LabHost host, String device, PacketSender programs, String name) {
    int ifindex = host.ifindex(device);
    BpfLink _ =
        Forwarders.in(
            host,
            () ->
                forwarders.keep(
                    BpfLink.attachXdp(
                        programs.referenceProgram(name), ifindex, BpfLink.Mode.NATIVE)));
  }

  /**
   * Packets that the director forwarded per second of softirq time. The clock would also count the
   * processes with which ksoftirqd shares its processor.
   */
  private static double rate(String name, Circle circle) {
    circle.forwarder.tick().run();
    circle.start.setRecirculation(circle.frames.getFirst());
    try {
      // The first ones may have to wait for a neighbour's address.
      Await.until(
          "packets to come round: " + name,
          START_TIMEOUT,
          () -> {
            int before = circle.start.recirculatedPackets();
            int _ = send(circle);
            circle.forwarder.tick().run();
            return circle.start.recirculatedPackets() - before > 100 * PACKETS;
          });
      int before = circle.start.recirculatedPackets();
      double start = softirqSeconds();
      BenchRun.sleep(Duration.ofSeconds(1));
      return Integer.toUnsignedLong(circle.start.recirculatedPackets() - before)
          / (softirqSeconds() - start);
    } finally {
      circle.start.setRecirculation(null);
    }
  }

  private static double softirqSeconds() {
    try {
      String line = Files.readAllLines(Path.of("/proc/stat")).get(1 + CPU);
      return Long.parseLong(line.split(" ", -1)[SOFTIRQ]) / USER_HZ;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends the packets; they go on where they are sent. */
  private static int send(Circle circle) {
    return Forwarders.in(
        circle.forwarder.net().client,
        () -> {
          ThreadScheduling.affinity(List.of(CPU));
          try (PacketRing ring = PacketRing.open(circle.ifindex, circle.frames)) {
            ring.send();
          }
          return PACKETS;
        });
  }
}
