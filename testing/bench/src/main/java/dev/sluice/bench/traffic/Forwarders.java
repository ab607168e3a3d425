package dev.sluice.bench.traffic;

import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.lab.Host;
import dev.sluice.lab.Json;
import dev.sluice.lab.Lab;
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
 * Programs that forward small packets, each on a network of its own: a bare redirect, sluice, plain
 * routing, nftables.
 */
final class Forwarders implements AutoCloseable {
  static final int FRAME_BYTES = 64;

  private final List<AutoCloseable> parts = new ArrayList<>();
  private final Map<String, Way> ways = new LinkedHashMap<>();

  /**
   * A forwarder.
   *
   * @param tick the work that the daemon does once a second
   */
  record Way(Triangle net, Runnable tick) {}

  Forwarders(Lab lab) {
    for (Hook hook : Hook.values()) {
      boolean xdp = hook == Hook.XDP;
      String where = xdp ? ", native XDP" : ", tc";
      Triangle bare = triangle(lab, xdp ? "bx" : "bt", xdp);
      ways.put("bare redirect (R1)" + where, new Way(bare, () -> {}));
      redirect(bare.director, hook);
      Triangle net = triangle(lab, xdp ? "sx" : "st", xdp);
      Balancer balancer = keep(Balancer.on(net.director, xdp ? XdpMode.NATIVE : XdpMode.AUTO));
      ways.put("sluice" + where, new Way(net, balancer::tick));
    }
    Triangle routed = new Triangle(lab, "ro");
    routed.route();
    ways.put("ip_forward", new Way(routed, () -> {}));
    Triangle translated = new Triangle(lab, "nf");
    translated.route();
    for (String command :
        List.of(
            "add table ip bench",
            "add chain ip bench in { type nat hook prerouting priority -100; }",
            "add rule ip bench in ip daddr " + Triangle.VIP + " dnat to " + Triangle.SERVER)) {
      translated.director.exec("nft", command);
    }
    ways.put("nftables DNAT", new Way(translated, () -> {}));
  }

  /** Frames that a driver's XDP sends are taken by a device that has GRO or a program. */
  private static Triangle triangle(Lab lab, String name, boolean driver) {
    Triangle net = new Triangle(lab, name);
    if (driver) {
      net.server.exec("ethtool", "-K", "eth0", "gro", "on");
    }
    return net;
  }

  Map<String, Way> all() {
    return ways;
  }

  <T extends AutoCloseable> T keep(T part) {
    parts.add(part);
    return part;
  }

  private void redirect(Host director, Hook hook) {
    int from = director.ifindex("eth0");
    int to = director.ifindex("eth1");
    BpfLink _ =
        in(
            director,
            () -> {
              PacketSender r1 = keep(PacketSender.alone(hook));
              r1.device(to);
              var program = r1.reference("r1_swap");
              return keep(
                  hook == Hook.XDP
                      ? BpfLink.attachXdp(program, from, BpfLink.Mode.NATIVE)
                      : BpfLink.attachTcxIngress(program, from));
            });
  }

  static MacAddress mac(Host host, String device) {
    Json link = Json.parse(host.ip("-j", "link", "show", "dev", device)).items().getFirst();
    return MacAddress.parse(link.get("address").text());
  }

  /** UDP to the virtual address, without a checksum, from 10.98.0.0 and the addresses after it. */
  static byte[] frame(MacAddress from, MacAddress to, int client) {
    ByteBuffer f = ByteBuffer.allocate(FRAME_BYTES);
    f.put(to.bytes()).put(from.bytes()).putShort((short) 0x0800);
    f.putShort((short) 0x4500).putShort((short) 50).putInt(0x4000).put((byte) 64).put((byte) 17);
    f.putShort((short) 0).putInt(10 << 24 | 98 << 16 | client).put(address(Triangle.VIP));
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
  static void print(Run run, String what, Figures figures) {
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

  static <T> T in(Host host, Callable<T> task) {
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
