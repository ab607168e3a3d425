package dev.sluice.bench.traffic;

import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.traffic.SocketPacketRates.Line;
import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lab.Lab;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.bpf.BpfLink;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.Hook;
import dev.sluice.plane.xdp.options.XdpMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.stream.IntStream;

/**
 * What it costs to answer a spoofed SYN with a cookie: the SYN proxy, and the kernel for a socket
 * that listens. One processor sends, answers and drops the answer; a program that only sends the
 * frame back shows what of that is not the answer's. Root.
 */
public final class SynCookieBench {
  private static final String BARE = "the frame sent back (R1), tc";
  private static final String KERNEL = "the kernel's cookies";

  private SynCookieBench() {}

  /** Prints the figures: a second for each in every round. */
  public static void run(Run run) {
    try (Lab lab = Lab.open()) {
      Triangle bare = new Triangle(lab, "bt");
      Triangle kernel = new Triangle(lab, "ke");
      Triangle proxied = new Triangle(lab, "sl");
      kernel.director.ip("addr", "add", Triangle.VIP + "/32", "dev", "lo");
      kernel.director.ip("route", "add", "default", "via", "10.99.1.2");
      kernel.director.sysctl("net.ipv4.tcp_syncookies", "2");
      int ifindex = bare.director.ifindex("eth0");
      try (PacketSender programs = PacketSender.alone(Hook.TC);
          BpfLink _ =
              Forwarders.in(
                  bare.director,
                  () -> BpfLink.attachTcxIngress(programs.reference("r1_swap"), ifindex));
          ServerSocket _ =
              Forwarders.in(kernel.director, () -> new ServerSocket(TrafficBench.HTTP));
          Balancer sluice =
              Balancer.on(proxied.director, XdpMode.AUTO, ForwardingMethod.FULLNAT, SynProxy.ON)) {
        programs.device(ifindex);
        Map<String, DoubleSupplier> costs = new LinkedHashMap<>();
        costs.put(BARE, () -> nanos(bare, programs, () -> {}));
        costs.put(KERNEL, () -> nanos(kernel, programs, () -> {}));
        costs.put("syn_proxy, tc", () -> nanos(proxied, programs, sluice::tick));
        print(run, Figures.inTurn(1, run.number(15, 3), costs));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** From one SYN to the next. */
  private static double nanos(Triangle net, PacketSender programs, Runnable tick) {
    MacAddress from = Forwarders.mac(net.client, "eth0");
    MacAddress to = Forwarders.mac(net.director, "eth0");
    List<byte[]> syns =
        IntStream.range(0, SocketPacketRates.CLIENTS)
            .mapToObj(client -> Forwarders.syn(from, to, client))
            .toList();
    int ifindex = net.client.ifindex("eth0");
    try (BpfLink _ =
        Forwarders.in(
            net.client, () -> BpfLink.attachTcxIngress(programs.reference("sink"), ifindex))) {
      return 1e9
          / SocketPacketRates.rate("SYNs", new Line(net.client, net.client, "eth0", syns, tick));
    }
  }

  private static void print(Run run, Figures costs) {
    double bare = costs.spread(BARE).median();
    double kernel = costs.spread(KERNEL).median() - bare;
    try (Table table = run.table("answered by", "ns a SYN", "less R1", "/ the kernel's")) {
      for (String name : costs.names()) {
        Spread all = costs.spread(name);
        table.row(name, all, all.median() - bare, (all.median() - bare) / kernel);
      }
    }
  }
}
