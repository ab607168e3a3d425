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
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.stream.IntStream;

/**
 * UDP packets of 64 bytes through a director, as many as one processor sends and forwards: the
 * whole way runs on the sender's. They come out of a packet socket's ring, a thousand a system
 * call; the server's device counts them, and a program drops them there. What the sender itself
 * costs is seen on the way without a director.
 */
final class SocketPacketRates {
  private static final Duration PATIENCE = Duration.ofSeconds(10);
  static final int CLIENTS = 1024;
  private static final long SECOND = 1_000_000_000L;

  /** The way from this device of the client to the device of that name at the receiver. */
  record Line(Host client, Host receiver, String device, List<byte[]> frames, Runnable tick) {}

  private SocketPacketRates() {}

  /** Prints the figures: a second for each in every round. */
  static void run(Run run, int rounds) {
    try (Lab lab = Lab.open();
        Forwarders ways = new Forwarders(lab)) {
      PacketSender references = ways.keep(PacketSender.alone(Hook.TC));
      Triangle straight = new Triangle(lab, "no");
      Map<String, Line> lines = new LinkedHashMap<>();
      lines.put(
          "no director", line(straight, "eth1", Forwarders.mac(straight.server, "eth1"), () -> {}));
      ways.all()
          .forEach((name, way) -> {
            MacAddress to = Forwarders.mac(way.net().director, "eth0");
            lines.put(name, line(way.net(), "eth0", to, way.tick()));
          });
      for (Line line : lines.values()) {
        int ifindex = line.receiver.ifindex(line.device);
        BpfLink _ =
            Forwarders.in(
                line.receiver,
                () -> ways.keep(BpfLink.attachTcxIngress(references.reference("sink"), ifindex)));
      }
      Map<String, DoubleSupplier> rates = new LinkedHashMap<>();
      lines.forEach((name, line) -> rates.put(name, () -> rate(name, line) / 1000));
      Forwarders.print(run, "64-byte packets out of a socket", Figures.inTurn(1, rounds, rates));
    }
  }

  private static Line line(Triangle net, String device, MacAddress to, Runnable tick) {
    MacAddress from = Forwarders.mac(net.client, device);
    return new Line(
        net.client,
        net.server,
        device,
        IntStream.range(0, CLIENTS).mapToObj(client -> Forwarders.frame(from, to, client)).toList(),
        tick);
  }

  /** Packets a second that reached the receiver. */
  static double rate(String name, Line line) {
    String port = line.device;
    int ifindex = line.client.ifindex(port);
    line.tick.run();
    return Forwarders.in(
        line.client,
        () -> {
          RealTime.affinity(List.of(Runtime.getRuntime().availableProcessors() - 1));
          try (PacketRing ring = PacketRing.open(ifindex, line.frames)) {
            Await.until(
                "packets to reach the server: " + name,
                PATIENCE,
                () -> {
                  long before = line.receiver.counters(port).rxPackets();
                  ring.send();
                  line.tick.run();
                  return line.receiver.counters(port).rxPackets() - before > CLIENTS / 2;
                });
            long before = line.receiver.counters(port).rxPackets();
            long start = System.nanoTime();
            long now = start;
            while (now - start < SECOND) {
              ring.send();
              now = System.nanoTime();
            }
            long arrived = line.receiver.counters(port).rxPackets() - before;
            return arrived / ((now - start) / 1e9);
          }
        });
  }
}
