package dev.sluice.bench.traffic;

import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.lab.Await;
import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.bpf.BpfLink;
import dev.sluice.linux.process.RealTime;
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
 * UDP packets of 64 bytes that go round and round: the director sends them to the server, whose
 * driver hands them to the client's, which sends them to the director as if they were new. So they
 * come to the director as from a network card's driver, without a socket's buffer, and nobody has
 * to make them. One processor does all of it.
 */
final class DriverPacketRates {
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  /** The number of packets that a veth device queues. */
  private static final int PACKETS = 256;

  private static final int CPU = Runtime.getRuntime().availableProcessors() - 1;

  /** The column of softirq time in /proc/stat, and its unit: proc_stat(5). */
  private static final int SOFTIRQ = 7;

  private static final double USER_HZ = 100;

  /**
   * A director and the packets that pass it.
   *
   * @param start of a circle: the client's device towards the director
   */
  private record Circle(Forwarders.Way way, PacketSender start, int ifindex, List<byte[]> frames) {}

  private DriverPacketRates() {}

  /** Prints the figures: a second for each in every round. */
  static void run(Run run, int rounds) {
    try (Lab lab = Lab.open();
        Forwarders ways = new Forwarders(lab)) {
      Map<String, DoubleSupplier> circles = new LinkedHashMap<>();
      ways.all()
          .forEach((name, way) -> {
            Circle circle = circle(ways, way);
            circles.put(name, () -> rate(name, circle) / 1000);
          });
      Forwarders.print(run, "64-byte packets from a driver", Figures.inTurn(1, rounds, circles));
    }
  }

  private static Circle circle(Forwarders ways, Forwarders.Way way) {
    Triangle net = way.net();
    // A device takes frames from a driver when it has a program or GRO.
    net.director.exec("ethtool", "-K", "eth0", "gro", "on");
    PacketSender back = ways.keep(PacketSender.alone(Hook.XDP));
    back.device(net.server.ifindex("eth1"));
    attach(ways, net.server, "eth0", back, "r1_swap");
    PacketSender start = ways.keep(PacketSender.alone(Hook.XDP));
    int ifindex = net.client.ifindex("eth0");
    start.device(ifindex);
    attach(ways, net.client, "eth1", start, "again");
    MacAddress from = Forwarders.mac(net.client, "eth0");
    MacAddress to = Forwarders.mac(net.director, "eth0");
    List<byte[]> frames =
        IntStream.range(0, PACKETS).mapToObj(client -> Forwarders.frame(from, to, client)).toList();
    return new Circle(way, start, ifindex, frames);
  }

  private static void attach(
      Forwarders ways, Host host, String device, PacketSender programs, String name) {
    int ifindex = host.ifindex(device);
    BpfLink _ =
        Forwarders.in(
            host,
            () ->
                ways.keep(
                    BpfLink.attachXdp(programs.reference(name), ifindex, BpfLink.Mode.NATIVE)));
  }

  /**
   * Packets that the director forwarded per second of softirq time. The clock would also count the
   * processes with which ksoftirqd shares its processor.
   */
  private static double rate(String name, Circle circle) {
    circle.way.tick().run();
    circle.start.circling(circle.frames.getFirst());
    try {
      // The first ones may have to wait for a neighbour's address.
      Await.until(
          "packets to come round: " + name,
          PATIENCE,
          () -> {
            int before = circle.start.turns();
            int _ = send(circle);
            circle.way.tick().run();
            return circle.start.turns() - before > 100 * PACKETS;
          });
      int before = circle.start.turns();
      double start = softirqSeconds();
      Run.pass(Duration.ofSeconds(1));
      return Integer.toUnsignedLong(circle.start.turns() - before) / (softirqSeconds() - start);
    } finally {
      circle.start.circling(null);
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
        circle.way.net().client,
        () -> {
          RealTime.affinity(List.of(CPU));
          try (PacketRing ring = PacketRing.open(circle.ifindex, circle.frames)) {
            ring.send();
          }
          return PACKETS;
        });
  }
}
