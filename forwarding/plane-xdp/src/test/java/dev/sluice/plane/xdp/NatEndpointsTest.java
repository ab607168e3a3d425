package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lab.Await;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.VirtualSwitch;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.DataPlane.Attachment;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.options.XdpMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * NAT between all kinds of clients and servers: hosts on Ethernet, hosts behind a device without
 * it, and the director itself.
 */
@Tag("netns")
@Tag("xdp")
@Lane.OnDevices
class NatEndpointsTest {
  private static final String VIP = "172.29.93.222";
  private static final String VIP6 = "fd93::222";
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final int BYTES = 3_000_000;

  /** Two tun devices that are one wire: here, and in the namespace that is named. */
  private static final String WIRE =
      """
      import os, fcntl, struct, ctypes, select, sys
      def tun():
        f = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(f, 0x400454ca, struct.pack("16sH22x", b"tun0", 0x1001))
        return f
      a = tun()
      there = os.open("/run/netns/" + sys.argv[1], os.O_RDONLY)
      assert ctypes.CDLL(None).setns(there, 0x40000000) == 0
      b = tun()
      while True:
        for f in select.select([a, b], [], [])[0]:
          packet = os.read(f, 65536)
          try: os.write(b if f == a else a, packet)
          except OSError: pass
      """;

  private static final class Net implements AutoCloseable {
    final Lab lab = Lab.open();
    final VirtualSwitch outside = lab.segment("outside");
    final VirtualSwitch inside = lab.segment("inside");
    final LabHost client = outside.join(lab.host("client"), "172.29.93.10/24");
    final LabHost director = outside.join(lab.host("director"), "172.29.93.224/24");
    final LabHost web = inside.join(lab.host("web"), "172.29.94.11/24");
    final LabHost far = lab.host("far");
    final RunningPlane running;
    final XdpPlane plane;

    Net(XdpMode mode) {
      var _ = inside.join(director, "eth1", "172.29.94.254/24");
      director.sysctl("net.ipv4.ip_forward", "1");
      director.sysctl("net.ipv6.conf.all.forwarding", "1");
      // With the prefix of its own address, which the director then asks it from; of IPv6 it is the
      // VIP.
      address(director, "eth0", VIP + "/24", VIP6 + "/128", "fd93::224/64");
      address(director, "eth1", "fd94::254/64");
      address(client, "eth0", "fd93::10/64");
      address(web, "eth0", "fd94::11/64");
      web.ip("route", "add", "default", "via", "172.29.94.254");
      web.ip("-6", "route", "add", "default", "via", "fd94::254");
      if (mode == XdpMode.NATIVE) {
        outside.emulatePhysicalNic(director, "eth0");
        outside.emulatePhysicalNic(client, "eth0");
        inside.emulatePhysicalNic(director, "eth1");
        inside.emulatePhysicalNic(web, "eth0");
      }
      running = new RunningPlane(director, mode);
      plane = running.plane;
    }

    private static void address(LabHost host, String device, String... addresses) {
      for (String address : addresses) {
        if (address.contains(":")) {
          host.ip("addr", "add", address, "dev", device, "nodad");
        } else {
          host.ip("addr", "add", address, "dev", device);
        }
      }
    }

    /** A service at both addresses, and its server at both of its. */
    List<ServiceTable.Service> service(int port, int serverPort, String... servers) {
      List<ServiceTable.Service> services = new ArrayList<>();
      for (String server : servers) {
        var key = Rig.key(Protocol.TCP, server.contains(":") ? VIP6 : VIP, port);
        var real = new Real(new RealKey(Rig.ip(server), serverPort), 1, ForwardingMethod.NAT);
        services.add(SampleServices.of(key, "rr", List.of(real)));
      }
      return services;
    }

    /** Why the plane would send a server nothing; empty: it would. */
    String fault(String server, int port, ForwardingMethod method) {
      var real = new Real(new RealKey(Rig.ip(server), port), 1, method);
      var key = Rig.key(Protocol.TCP, VIP, 80);
      return running.in(() -> plane.unusableServers(key, List.of(real))).values().stream()
          .map(Diagnosis::sentence)
          .collect(Collectors.joining());
    }

    void apply(List<ServiceTable.Service> services) {
      var _ = running.in(() -> plane.apply(new ServiceTable(services)));
    }

    /** A host that a device without Ethernet leads to. */
    void connectFar() {
      var _ = director.start("wire", List.of("python3", "-c", WIRE, far.namespace()));
      Await.until("both ends are there", TIMEOUT, () -> has(far, "tun0") && has(director, "tun0"));
      director.ip("link", "set", "tun0", "up");
      far.ip("link", "set", "tun0", "up");
      address(director, "tun0", "172.29.95.1/24", "fd95::1/64");
      address(far, "tun0", "172.29.95.2/24", "fd95::2/64");
      far.ip("route", "add", "default", "dev", "tun0");
      far.ip("-6", "route", "add", "default", "dev", "tun0");
      Await.until("it has the plane", TIMEOUT, () -> "tcx".equals(hook("tun0")));
    }

    private static boolean has(LabHost host, String device) {
      return host.run("ip", "link", "show", device).status() == 0;
    }

    private String hook(String device) {
      return plane.status().interfaces().stream()
          .filter(a -> a.name().equals(device) && a.hook() != null)
          .map(Attachment::hook)
          .findFirst()
          .orElse("none");
    }

    @Override
    public void close() {
      try {
        running.close();
      } finally {
        lab.close();
      }
    }
  }

  @ParameterizedTest
  @EnumSource(
      value = XdpMode.class,
      names = {"AUTO", "NATIVE"})
  void clientsAndServersAreAnywhere(XdpMode mode) throws Exception {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    Assumptions.assumeTrue(ExternalCommand.find("ip").isPresent(), "needs iproute2");
    Assumptions.assumeTrue(ExternalCommand.find("python3").isPresent(), "needs python3");
    try (Net net = new Net(mode)) {
      Echo.serve(net.web, "172.29.94.11", 7000);
      Echo.serve(net.web, "fd94::11", 7000);
      List<ServiceTable.Service> all =
          new ArrayList<>(net.service(80, 7000, "172.29.94.11", "fd94::11"));
      net.apply(all);
      // If only XDP was needed until now, the first client waits until its programs are loaded.
      talk(80, net.client, net.director);

      net.connectFar();
      Echo.serve(net.far, "172.29.95.2", 7000);
      Echo.serve(net.far, "fd95::2", 7000);
      // At one of the director's addresses, and at no other.
      Echo.serve(net.director, "172.29.94.254", 8080);
      Echo.serve(net.director, "fd94::254", 8080);
      all.addAll(net.service(81, 7000, "172.29.95.2", "fd95::2"));
      all.addAll(net.service(82, 8080, "172.29.94.254", "fd94::254"));
      net.apply(all);
      talk(80, net.far);
      talk(81, net.client, net.director);
      talk(82, net.client, net.far, net.director);
      assertThat(net.plane.connections(100)).hasSizeGreaterThanOrEqualTo(16);
      assertThat(net.fault("172.29.95.2", 80, ForwardingMethod.DR)).contains("behind tun0");
      assertThat(net.fault("172.29.94.11", 80, ForwardingMethod.DR)).isEmpty();
      assertThat(net.fault("127.0.0.1", 8080, ForwardingMethod.NAT)).contains("another address");
      assertThat(net.fault("172.29.94.254", 8080, ForwardingMethod.NAT)).isEmpty();
      // A client that speaks to the server itself gets its answer from there.
      Echo.talk(net.far, "172.29.94.254", 8080, BYTES);
      Echo.talk(net.director, "172.29.94.254", 8080, BYTES);
    }
  }

  private static void talk(int port, LabHost... clients) throws Exception {
    for (LabHost client : clients) {
      Echo.talk(client, VIP, port, BYTES);
      Echo.talk(client, VIP6, port, BYTES);
    }
  }
}
