package dev.sluice.plane.xdp;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.golden.IpvsVectors;
import dev.sluice.lvs.golden.IpvsadmLine;
import dev.sluice.lvs.golden.RecordedTable;
import dev.sluice.plane.xdp.ForwardNet.Received;
import dev.sluice.plane.xdp.ForwardVectors.Packet;
import dev.sluice.plane.xdp.ForwardVectors.Vector;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import dev.sluice.plane.xdp.options.XdpMode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Every packet leaves the director as it left the kernel's IPVS: the recorded packets are sent
 * through a director with the plane, in the network of the recording, and what comes out is
 * compared byte by byte. Packets that were made by the rules of docs/development/ipvs.md, and not
 * recorded, are treated likewise. The director's own stack takes part, as it did then.
 */
@Tag("golden")
@Tag("xdp")
@Tag("netns")
@Lane.OnDevices
class ForwardGoldenTest {
  private static @Nullable ForwardNet net;

  /** The plane of the running recording, for those that continue another. */
  private static @Nullable ForwardPlane plane;

  private static RecordedTable config = new RecordedTable();
  private static final Map<String, Integer> settings = new HashMap<>();

  @TestFactory
  Stream<DynamicTest> packetsLeaveAsRecorded() {
    return cases(XdpMode.TC);
  }

  @TestFactory
  Stream<DynamicTest> packetsLeaveAsRecordedAtXdp() {
    return cases(XdpMode.NATIVE);
  }

  private static Stream<DynamicTest> cases(XdpMode mode) {
    return Stream.concat(
            IpvsVectors.files().stream().filter(ForwardVectors::isVectors),
            Stream.of(IpvsVectors.resource(ForwardGoldenTest.class, "made.jsonl")))
        .flatMap(file -> ForwardVectors.read(file).stream())
        .map(v -> DynamicTest.dynamicTest(v.id(), () -> replay(v, mode)));
  }

  private static void replay(Vector vector, XdpMode mode) {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    Assumptions.assumeTrue(ExternalCommand.find("ip").isPresent(), "needs iproute2");
    Assumptions.assumeTrue(ExternalCommand.find("ethtool").isPresent(), "needs ethtool");
    ForwardNet n = net == null ? new ForwardNet() : net;
    net = n;
    n.serversMtu(vector.narrow() ? 1400 : 1500);
    Optional<String> refused = n.inDirector(() -> apply(vector, mode));
    refused.ifPresent(Assumptions::abort);
    Received heard = new Received();
    for (Packet packet : vector.sent()) {
      n.send(packet.server(), packet.ip());
      n.settle(heard);
    }
    List<Packet> toClient = vector.emitted().stream().filter(p -> !p.server()).toList();
    List<Packet> toServer = vector.emitted().stream().filter(Packet::server).toList();
    n.await(heard, toClient.size(), toServer.size());
    n.settle(heard);
    ForwardCompare compare = new ForwardCompare(vector);
    compare.compare("server", heard.server, toServer);
    compare.compare("client", heard.client, toClient);
  }

  /** Why the plane does not carry it; empty: it does. */
  private static Optional<String> apply(Vector vector, XdpMode mode) {
    if (!vector.continues()) {
      closePlane();
      config = new RecordedTable();
      settings.clear();
    }
    ForwardPlane opened = plane == null ? ForwardPlane.open(mode) : plane;
    plane = opened;
    XdpPlane p = opened.plane();
    settings.putAll(vector.settings());
    p.setSysctls(knobs(settings));
    for (String line : vector.config()) {
      config.apply(IpvsadmLine.of(line));
      ServiceTable table = config.table(ForwardGoldenTest::marked);
      var unsupported = p.unsupportedServices(table);
      if (!unsupported.isEmpty()) {
        return Optional.of(unsupported.getFirst().reason());
      }
      var _ = p.apply(table);
    }
    return Optional.empty();
  }

  /**
   * The recordings' marks come from a rule of the director's; here all that clients send has them.
   */
  private static MarkRule marked(VirtualServer.Key key) {
    Prefix clients =
        key.ipv6()
            ? new Prefix(Rig.ip("2001:db8:c::"), 64)
            : new Prefix(Rig.ip("198.51.100.0"), 24);
    return new MarkRule(
        key.mark(), key.ipv6() ? 6 : 4, "", clients, null, null, Ports.ALL, Ports.ALL);
  }

  private static IpvsSysctls knobs(Map<String, Integer> settings) {
    IpvsSysctls.Builder knobs = IpvsSysctls.IPVS.toBuilder();
    // Settings that the plane does not have show in the frames.
    settings.forEach((name, value) -> {
      boolean _ = knobs.set(name, value);
    });
    return knobs.build();
  }

  private static void closePlane() {
    ForwardPlane p = plane;
    plane = null;
    if (p != null) {
      p.close();
    }
  }

  @AfterAll
  static void tearDown() {
    ForwardNet n = net;
    net = null;
    if (n != null) {
      n.inDirector(() -> {
        closePlane();
        return true;
      });
      n.close();
    }
  }
}
