package dev.sluice.plane.xdp;

import static dev.sluice.config.model.forwarding.ForwardingMethod.DR;
import static dev.sluice.config.model.forwarding.ForwardingMethod.FULLNAT;
import static dev.sluice.config.model.forwarding.ForwardingMethod.NAT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Service;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.Layout;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A match rule takes packets from the services that it covers, and leaves all other services on the
 * fast path.
 */
@Tag("xdp")
@ParameterizedClass
@CsvSource({"XDP, 4", "XDP, 6", "TC, 4", "TC, 6"})
class MatchCoverageTest {
  private static final int MARK = 7;
  private static final int OWN_SERVER = 11;
  private static final int MARK_SERVER = 12;
  private static final int ADDED_SERVER = 13;
  private static final Ports WEB = new Ports(80, 80);

  @Parameter(0)
  Hook hook = Hook.XDP;

  @Parameter(1)
  int version;

  private Rig rig;
  private int clientPort = 1000;

  @BeforeEach
  void open() {
    rig = Rig.open(Rig.options().withFullNat(true));
  }

  @AfterEach
  void close() {
    if (rig != null) {
      rig.close();
    }
  }

  /** The address of a host in the network of the VIPs (0), the clients (1) or the servers (2). */
  private String address(int network, int host) {
    return (version == 6 ? "2001:db8:%d::%x" : "10.%d.0.%d").formatted(network, host);
  }

  private Prefix vips(int host, int hostBits) {
    return new Prefix(Rig.ip(address(0, host)), (version == 6 ? 128 : 32) - hostBits);
  }

  private MarkRule rule(@Nullable Prefix destination, @Nullable Protocol protocol, Ports ports) {
    return new MarkRule(MARK, version, "", null, destination, protocol, Ports.ALL, ports);
  }

  private Real server(int host, ForwardingMethod method) {
    FullNat source =
        method == FULLNAT
            ? new FullNat(List.of(Rig.ip(address(2, 254))), ClientAddress.HIDDEN)
            : FullNat.PLAIN;
    var key = new RealKey(Rig.ip(address(2, host)), 80);
    return new Real(key, 1, method, 0, 0, Tunnel.ipip(), source, Exclusion.NONE);
  }

  private Service web(Real... servers) {
    return SampleServices.of(Rig.key(Protocol.TCP, address(0, 10), 80), "rr", List.of(servers));
  }

  private Service markService() {
    var key = VirtualServer.Key.ofMark(MARK, version);
    return SampleServices.of(key, "rr", List.of(server(MARK_SERVER, DR)));
  }

  private void apply(Service web, MarkRule... rules) {
    rig.apply(new ServiceTable(List.of(markService(), web), List.of(rules)));
  }

  /** Sends a segment of the latest connection, and returns the server that gets it. */
  private int send(int flags) {
    var segment = new Ends(address(1, 7), clientPort, address(0, 10), 80, flags);
    Outcome outcome = rig.send(hook, PortRig.frame(segment.bytes(0)));
    assertThat(outcome.forwarded(hook)).isTrue();
    return outcome.server();
  }

  private void assertConnectsTo(int server) {
    clientPort++;
    assertThat(List.of(send(Frame.SYN), send(Frame.ACK), send(Frame.ACK))).containsOnly(server);
  }

  private long fastPackets() {
    MemorySegment traffic = rig.plane.maps().traffic;
    return LongStream.range(0, traffic.byteSize() / Layout.Traffic.SIZE)
        .map(i -> traffic.get(JAVA_LONG, i * Layout.Traffic.SIZE + Layout.Traffic.FAST_PACKETS))
        .sum();
  }

  private void assertConnectsOnTheFastPath() {
    long before = fastPackets();
    assertConnectsTo(OWN_SERVER);
    assertThat(fastPackets() - before).as("packets on the fast path").isEqualTo(3);
  }

  @Test
  void aRuleForAnotherAddressPortOrProtocolLeavesTheServiceOnTheFastPath() {
    for (ForwardingMethod method : List.of(DR, NAT)) {
      apply(
          web(server(OWN_SERVER, method)),
          rule(vips(0, 3), null, Ports.ALL),
          rule(null, null, new Ports(0, 79)),
          rule(null, null, new Ports(81, 65535)),
          rule(null, Protocol.UDP, Ports.ALL));
      assertConnectsOnTheFastPath();
    }
  }

  @Test
  void aRuleThatCoversTheServiceTakesItsConnectionsUntilItIsRemoved() {
    Service web = web(server(OWN_SERVER, DR));
    var oneClient = new Prefix(Rig.ip(address(1, 7)), version == 6 ? 128 : 32);
    for (MarkRule rule :
        List.of(
            rule(vips(10, 0), Protocol.TCP, WEB),
            rule(vips(8, 2), null, new Ports(80, 443)),
            rule(null, null, Ports.ALL),
            new MarkRule(MARK, version, "", oneClient, null, null, Ports.ALL, WEB))) {
      apply(web, rule);
      assertConnectsTo(MARK_SERVER);
      apply(web);
      assertConnectsOnTheFastPath();
    }
  }

  @Test
  void aNewRuleAlsoAppliesToThePacketsOfAnOpenConnection() {
    for (ForwardingMethod method : List.of(DR, NAT, FULLNAT)) {
      Service web = web(server(OWN_SERVER, method));
      apply(web);
      assertConnectsTo(OWN_SERVER);
      apply(web, rule(vips(10, 0), null, WEB));
      for (int flags : List.of(Frame.ACK, Frame.ACK | Frame.FIN)) {
        var segment = new Ends(address(1, 7), clientPort, address(0, 10), 80, flags);
        Outcome outcome = rig.send(hook, PortRig.frame(segment.bytes(0)));
        assertThat(outcome.forwarded(hook) && outcome.server() == OWN_SERVER)
            .as("with %s, flags %d reach the covered service's server", method, flags)
            .isFalse();
      }
    }
  }

  @Test
  void aServiceThatIsAddedOrChangedUnderARuleIsCovered() {
    MarkRule rule = rule(vips(10, 0), null, WEB);
    for (int round = 0; round < 2; round++) {
      rig.apply(new ServiceTable(List.of(markService()), List.of(rule)));
      apply(web(server(OWN_SERVER, DR)), rule);
      assertConnectsTo(MARK_SERVER);
      apply(web(server(ADDED_SERVER, NAT)), rule);
      assertConnectsTo(MARK_SERVER);
    }
  }
}
