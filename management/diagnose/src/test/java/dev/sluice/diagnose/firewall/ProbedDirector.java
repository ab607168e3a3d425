package dev.sluice.diagnose.firewall;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.diagnose.firewall.ProbedService.Host;
import dev.sluice.diagnose.host.HostNetworkState;
import dev.sluice.diagnose.host.LiveHostNetworkState;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.lab.LabException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.NetlinkSocket;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.socket.PacketSocket;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A director in one network namespace, with the interfaces wan and lan. Each is a veth device
 * without ARP, and a packet socket at its other end plays all hosts on that side.
 */
final class ProbedDirector implements AutoCloseable {
  private static final String LINK =
      """
      link add %1$s address 02:00:00:00:00:01 type veth peer name to-%1$s
      link set %1$s arp off up
      link set to-%1$s arp off up
      """;
  private static final String ADDRESSES =
      """
      link set lo up
      address add 192.0.2.11/24 dev wan
      address add 192.0.2.10/32 dev wan
      address add 100.64.0.1/32 dev wan
      address add 10.0.0.254/24 dev lan
      address add 2001:db8:1::11/64 dev wan nodad
      address add 2001:db8:1::10/128 dev wan nodad
      address add fd00:1::1/128 dev wan nodad
      address add 2001:db8:2::254/64 dev lan nodad
      route add 0.0.0.0/0 dev wan
      route add ::/0 dev wan
      route add 100.65.0.1 dev lan
      route add fd00:2::1 dev lan
      """;
  private static final int ETHERNET = 14;
  private static final int NETLINK_NETFILTER = 12;
  private static final int DELETE_CONNECTIONS = 1 << 8 | 2;

  private final KernelFirewall kernel = new KernelFirewall();
  private final MemorySegment frame = Arena.ofAuto().allocate(2048);
  private final Map<String, Wire> wires = new HashMap<>();
  private final LiveHostNetworkState network = new LiveHostNetworkState();
  private final NetlinkSocket conntrack =
      kernel.inside(() -> NetlinkSocket.open(NETLINK_NETFILTER));
  private final @Nullable EmulatedIpvs emulation;

  /** The input that undoes the rules of iptables-legacy, which nft cannot flush, by command. */
  private final Map<String, String> undo = new HashMap<>();

  private record Wire(int ifindex, PacketSocket socket) {}

  ProbedDirector(boolean realIpvs) {
    kernel.load("ip -batch -", LINK.formatted("wan") + LINK.formatted("lan") + ADDRESSES);
    kernel.host.sysctl("net.ipv4.ip_forward", "1");
    kernel.host.sysctl("net.ipv6.conf.all.forwarding", "1");
    for (String device : List.of("wan", "lan")) {
      int ifindex = kernel.host.ifindex("to-" + device);
      PacketSocket socket = kernel.inside(() -> PacketSocket.listen(ifindex, PacketSocket.ALL));
      wires.put(device, new Wire(ifindex, socket));
    }
    emulation = realIpvs ? null : kernel.inside(EmulatedIpvs::new);
    if (realIpvs) {
      addServices();
    }
  }

  private void addServices() {
    var rules = new StringBuilder();
    for (int i = 0; i < 16; i++) {
      var each = new ProbedService((i & 1) > 0, (i & 2) > 0, (i & 4) > 0, false, (i & 8) > 0);
      String service = (each.tcp() ? "-t " : "-u ") + text(each.vip());
      rules.append(
          "-A %s -s rr\n-a %1$s -r %2$s %3$s\n"
              .formatted(service, text(each.server()), each.nat() ? "-m" : "-g"));
    }
    kernel.load("ipvsadm --restore", rules.toString().strip());
  }

  private static String text(InetSocketAddress endpoint) {
    String host = endpoint.getHostString();
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + endpoint.getPort();
  }

  /** Replaces all rules. Returns the message if a tool or the kernel refuses the new ones. */
  Optional<String> load(RuleSet set) {
    undo.forEach(kernel::load);
    undo.clear();
    if (emulation == null) {
      kernel.host.sysctl("net.ipv4.vs.conntrack", set.service().tracked() ? "1" : "0");
    }
    try {
      kernel.nft((emulation == null ? "" : EmulatedIpvs.table(set.service())) + set.nft());
      set.iptables()
          .forEach((command, text) -> {
            if (command.contains("legacy")) {
              undo.put(command, text.replaceAll("(?m)^(-A|:c).*\n", "").replace("DROP", "ACCEPT"));
            }
            kernel.load(command, text);
          });
      return Optional.empty();
    } catch (LabException e) {
      return Optional.of(e.toString());
    }
  }

  void flushConntrack() {
    NetlinkSocket.Transaction flush = conntrack.transaction();
    var _ = flush.message(DELETE_CONNECTIONS, 0).u32(0);
    if (flush.acknowledgeLast().commit("flush conntrack") != null) {
      throw new IllegalStateException("conntrack cannot be flushed");
    }
  }

  FirewallAudit audit(ProbedService service) {
    Configuration configuration =
        ConfigLoader.parse("test", service.configuration(), ConfigEnvironment.ofDirector("lb1"))
            .configuration();
    ServicePlan plan = ServicePlan.of(configuration, true, true);
    HostNetworkState host =
        new HostNetworkState() {
          @Override
          public List<Link> links() {
            return network.links();
          }

          @Override
          public List<InterfaceAddress> addresses() {
            return network.addresses();
          }

          @Override
          public Optional<String> sysctl(String name) {
            return Optional.of(service.tracked() ? "1" : "0")
                .filter(_ -> name.equals("net.ipv4.vs.conntrack"));
          }

          @Override
          public Optional<Route> routeTo(InetAddress address) {
            return network.routeTo(address);
          }
        };
    return kernel.inside(() ->
        new FirewallAudit(
            Firewall.read(), configuration, plan.rules(), host, AuditedService.of(plan)));
  }

  /**
   * Sends a packet, and returns what the receiver's side gets of it, or null. The kernel nearly
   * always forwards it within the system call, so only a packet that must arrive needs patience.
   */
  @Nullable Probe send(
      ProbedService service, Probe probe, Host sender, Host receiver, Duration patience) {
    for (Wire wire : wires.values()) {
      while (wire.socket.receive(frame) > 0) {
        // Earlier packets, such as the answers of a reject, must not fill the socket.
      }
    }
    byte[] packet = probe.encode();
    String header = "020000000001020000000002" + (probe.ipv6() ? "86dd" : "0800");
    frame.copyFrom(MemorySegment.ofArray(HexFormat.of().parseHex(header)));
    frame.asSlice(ETHERNET).copyFrom(MemorySegment.ofArray(packet));
    Wire in = wires.get(sender.device);
    int _ = in.socket.send(in.ifindex, frame, ETHERNET + packet.length);
    long end = System.nanoTime() + patience.toNanos();
    do {
      if (emulation != null) {
        emulation.forward(service);
      }
      for (int length; (length = wires.get(receiver.device).socket.receive(frame)) > 0; ) {
        Probe got = Probe.decode(frame.asSlice(ETHERNET, length - ETHERNET).toArray(JAVA_BYTE));
        if (got != null && got.serial().equals(probe.serial())) {
          return got;
        }
      }
    } while (System.nanoTime() - end < 0);
    return null;
  }

  @Override
  public void close() {
    wires.values().forEach(wire -> wire.socket.close());
    conntrack.close();
    network.close();
    if (emulation != null) {
      emulation.close();
    }
    kernel.close();
  }
}
