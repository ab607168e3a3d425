package dev.sluice.bench.traffic;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Measurements;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.LenientJson;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.bpf.BpfLink;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.Hook;
import dev.sluice.plane.xdp.options.XdpMode;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * Sets up the forwarders that {@link DriverPacketRates} compares, each in its own {@link
 * TriangleTopology}: a bare redirect and sluice at both XDP and tc, plain routing, and nftables
 * DNAT. The class also has the traffic benchmarks' helpers for building frames and entering a
 * namespace. It is used on the benchmark's thread.
 */
final class Forwarders implements AutoCloseable {
  static final int FRAME_BYTES = 64;

  private final List<AutoCloseable> parts = new ArrayList<>();
  private final Map<String, Forwarder> forwarders = new LinkedHashMap<>();

  /**
   * A forwarder.
   *
   * @param tick the work that the daemon does once a second
   */
  record Forwarder(TriangleTopology net, Runnable tick) {}

  Forwarders(Lab lab) {
    for (Hook hook : Hook.values()) {
      boolean xdp = hook == Hook.XDP;
      String where = xdp ? ", native XDP" : ", tc";
      TriangleTopology bare = triangle(lab, xdp ? "bx" : "bt", xdp);
      forwarders.put("bare redirect (R1)" + where, new Forwarder(bare, () -> {}));
      redirect(bare.director, hook);
      TriangleTopology net = triangle(lab, xdp ? "sx" : "st", xdp);
      Balancer balancer = keep(Balancer.on(net.director, xdp ? XdpMode.NATIVE : XdpMode.AUTO));
      forwarders.put("sluice" + where, new Forwarder(net, balancer::tick));
    }
    TriangleTopology routed = new TriangleTopology(lab, "ro");
    routed.route();
    forwarders.put("ip_forward", new Forwarder(routed, () -> {}));
    TriangleTopology translated = new TriangleTopology(lab, "nf");
    translated.route();
    for (String command :
        List.of(
            "add table ip bench",
            "add chain ip bench in { type nat hook prerouting priority -100; }",
            "add rule ip bench in ip daddr "
                + TriangleTopology.VIP
                + " dnat to "
                + TriangleTopology.SERVER)) {
      translated.director.exec("nft", command);
    }
    forwarders.put("nftables DNAT", new Forwarder(translated, () -> {}));
  }

  /** Frames that a driver's XDP sends are taken by a device that has GRO or a program. */
  private static TriangleTopology triangle(Lab lab, String name, boolean driver) {
    TriangleTopology net = new TriangleTopology(lab, name);
    if (driver) {
      net.server.exec("ethtool", "-K", "eth0", "gro", "on");
    }
    return net;
  }

  Map<String, Forwarder> all() {
    return forwarders;
  }

  <T extends AutoCloseable> T keep(T part) {
    parts.add(part);
    return part;
  }

  private void redirect(LabHost director, Hook hook) {
    int from = director.ifindex("eth0");
    int to = director.ifindex("eth1");
    BpfLink _ =
        in(
            director,
            () -> {
              PacketSender r1 = keep(PacketSender.openStandalone(hook));
              r1.setRedirectDevice(to);
              var program = r1.referenceProgram("r1_swap");
              return keep(
                  hook == Hook.XDP
                      ? BpfLink.attachXdp(program, from, BpfLink.Mode.NATIVE)
                      : BpfLink.attachTcxIngress(program, from));
            });
  }

  static MacAddress mac(LabHost host, String device) {
    LenientJson link =
        LenientJson.parse(host.ip("-j", "link", "show", "dev", device)).items().getFirst();
    return MacAddress.parse(link.get("address").text());
  }

  /** UDP to the virtual address, without a checksum, from 10.98.0.0 and the addresses after it. */
  static byte[] frame(MacAddress from, MacAddress to, int client) {
    ByteBuffer f = ByteBuffer.allocate(FRAME_BYTES);
    f.put(to.bytes()).put(from.bytes()).putShort((short) 0x0800);
    f.putShort((short) 0x4500).putShort((short) 50).putInt(0x4000).put((byte) 64).put((byte) 17);
    f.putShort((short) 0).putInt(10 << 24 | 98 << 16 | client).put(address(TriangleTopology.VIP));
    f.putShort((short) 40000).putShort((short) TrafficBench.UDP).putShort((short) 30);
    return f.putShort(24, checksum(f, 14, 34)).array();
  }

  private static short checksum(ByteBuffer f, int from, int to) {
    int sum = 0;
    for (int at = from; at < to; at += 2) {
      sum += f.getShort(at) & 0xffff;
    }
    sum = (sum & 0xffff) + (sum >> 16);
    return (short) ~(sum + (sum >> 16));
  }

  private static byte[] address(String text) {
    try {
      return InetAddress.getByName(text).getAddress();
    } catch (UnknownHostException e) {
      throw new AssertionError("addresses are literal", e);
    }
  }

  /** Prints the figures, with their ratio to the bare redirect of the same hook and to routing. */
  static void print(BenchRun run, String what, Measurements figures) {
    try (Table table = run.table(what, "thousands a second", "/ R1 of its hook", "/ ip_forward")) {
      for (String name : figures.names()) {
        Spread rate = figures.spread(name);
        String hook = name.endsWith("XDP") ? ", native XDP" : ", tc";
        table.row(
            name,
            rate,
            rate.median() / figures.spread("bare redirect (R1)" + hook).median(),
            rate.median() / figures.spread("ip_forward").median());
      }
    }
  }

  static <T> T in(LabHost host, Callable<T> task) {
    try {
      return NetworkNamespace.in(host.namespaceFile(), task);
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException("the measurement on " + host + " failed", e);
    }
  }

  @Override
  public void close() {
    for (AutoCloseable part : parts.reversed()) {
      try {
        part.close();
      } catch (Exception e) {
        System.err.println("bench: cannot take down a part of the network: " + e.getMessage());
      }
    }
  }
}
