package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.PredictedServerChoice;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Activation;
import dev.sluice.lvs.ServiceTable.Blocked;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.LostServer;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.Verdict;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Blocked clients, and the limit of new connections per client. */
@Tag("xdp")
class AdmissionTest {
  private static final String VIP6 = "2001:db8:1::10";
  private static final VirtualServer.Key WEB6 =
      new VirtualServer.Key(Rig.ip(VIP6), 80, Protocol.TCP);
  private static final VirtualServer.Key OTHER =
      new VirtualServer.Key(Rig.WEB.address(), 81, Protocol.TCP);
  private static final String GREEDY = "198.51.100.1";
  private static final String QUIET = "198.51.100.2";

  /** The client's port of the last connection. */
  private int port = 1024;

  private static Features limits(Access access, int all, int perClient) {
    return new Features(
        false,
        null,
        Timeouts.PLANE_DEFAULTS,
        LostServer.PLANE,
        access,
        all,
        perClient,
        SynProxy.OFF,
        Activation.ALWAYS,
        false,
        false,
        false,
        null);
  }

  private static ServiceTable table(Features features, Blocked blocked) {
    var server6 = new Real(new RealKey(Rig.ip("2001:db8:2::11"), 80), 1, ForwardingMethod.DR);
    return new ServiceTable(
        List.of(
            SampleServices.of(Rig.WEB, "rr", Rig.reals(1, 1)).withFeatures(features),
            SampleServices.of(OTHER, "rr", Rig.reals(1, 1)).withFeatures(features),
            SampleServices.of(WEB6, "rr", List.of(server6)).withFeatures(features)),
        List.of(),
        blocked);
  }

  private static Prefix net(String address, int bits) {
    return new Prefix(Rig.ip(address), bits);
  }

  private boolean opens(Rig rig, Hook hook, String client, VirtualServer.Key to) {
    port = port == 65_535 ? 1024 : port + 1;
    byte[] frame =
        to.ipv6()
            ? Ip6.frame(
                Ip6.packet(
                    client, VIP6, Ip6.TCP, 64, Ip6.tcp(client, port, VIP6, 80, Frame.SYN, 5)))
            : Frame.tcp()
                .from(client, port)
                .at(to.address().getHostAddress(), to.port())
                .flags(Frame.SYN)
                .bytes();
    return rig.send(hook, frame).forwarded(hook);
  }

  private long opened(Rig rig, Hook hook, String client, VirtualServer.Key to, int tries) {
    return IntStream.range(0, tries).filter(_ -> opens(rig, hook, client, to)).count();
  }

  private static String asked(Rig rig, String client) {
    var packet =
        new PredictedServerChoice.Packet(Rig.ip(client), 0, Rig.WEB.address(), 80, Protocol.TCP, 0);
    return ServerQuestionTest.ask(rig, packet).verdict();
  }

  @ParameterizedTest
  @EnumSource
  void aGreedyClientLeavesTheBudgetOfTheServiceToOthers(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(table(limits(Access.EVERYBODY, 50, 10), Blocked.NOBODY));
      for (int second = 0; second < 20; second++) {
        rig.plane.setClock(2000 + second);
        int first = port + 1;
        assertThat(opened(rig, hook, GREEDY, Rig.WEB, 300)).isEqualTo(10);
        assertThat(opens(rig, hook, QUIET, Rig.WEB)).isTrue();
        assertThat(rig.send(hook, Frame.tcp().from(GREEDY, first).flags(Frame.ACK)).forwarded(hook))
            .isTrue();
      }
      assertThat(rig.verdict(Verdict.LIMITED)).isEqualTo(20 * 290);
      assertThat(rig.verdict(Verdict.GUARDED)).isZero();
    }
  }

  @Test
  void eachServiceAndEachAddressOrSlash64HasItsOwnBucket() {
    try (Rig rig = Rig.open()) {
      rig.apply(table(limits(Access.EVERYBODY, 0, 4), Blocked.NOBODY));
      rig.plane.setClock(2000);
      IntStream.range(0, 5).forEach(_ -> assertThat(asked(rig, GREEDY)).isEqualTo("forwarded"));
      assertThat(opened(rig, Hook.XDP, GREEDY, Rig.WEB, 9)).isEqualTo(4);
      assertThat(asked(rig, GREEDY)).isEqualTo("limited");
      assertThat(opened(rig, Hook.XDP, GREEDY, OTHER, 9)).isEqualTo(4);
      assertThat(opened(rig, Hook.XDP, "2001:db8:c:1::1", WEB6, 3)).isEqualTo(3);
      assertThat(opened(rig, Hook.XDP, "2001:db8:c:1:ffff::2", WEB6, 3)).isEqualTo(1);
      assertThat(opened(rig, Hook.XDP, "2001:db8:c:2::1", WEB6, 9)).isEqualTo(4);

      rig.plane.setClock(2000.5);
      assertThat(opened(rig, Hook.XDP, GREEDY, Rig.WEB, 9)).isEqualTo(2);
      rig.plane.setClock(2100);
      assertThat(opened(rig, Hook.XDP, GREEDY, Rig.WEB, 9)).as("no more is saved").isEqualTo(4);
    }
  }

  @Test
  void forgedAddressesNeitherLimitAClientNorFreeOne() {
    try (Rig rig = Rig.open()) {
      rig.apply(table(limits(Access.EVERYBODY, 0, 2), Blocked.NOBODY));
      rig.plane.setClock(2000);
      assertThat(opened(rig, Hook.XDP, GREEDY, Rig.WEB, 5)).isEqualTo(2);
      for (int i = 0; i < 2 * Layout.TOKEN_BUCKET_SETS * Layout.WAYS; i++) {
        boolean _ = opens(rig, Hook.XDP, "100.64." + (i >> 8) + "." + (i & 255), Rig.WEB);
      }
      assertThat(rig.verdict(Verdict.LIMITED)).isEqualTo(3);
      assertThat(opens(rig, Hook.XDP, QUIET, Rig.WEB)).isTrue();
      assertThat(opens(rig, Hook.XDP, GREEDY, Rig.WEB)).isFalse();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aBlockBeatsALongerAllowAndSparesOpenConnections(Hook hook) {
    Features allows = limits(new Access(List.of(net(GREEDY, 32)), List.of()), 0, 0);
    try (Rig rig = Rig.open()) {
      rig.apply(table(allows, Blocked.NOBODY));
      assertThat(opens(rig, hook, GREEDY, Rig.WEB)).isTrue();
      Frame open = Frame.tcp().from(GREEDY, port).flags(Frame.ACK);

      rig.apply(table(allows, new Blocked(List.of(net("198.51.0.0", 16)), Map.of())));
      assertThat(opens(rig, hook, GREEDY, Rig.WEB)).isFalse();
      assertThat(rig.verdict(Verdict.BLOCKED)).isEqualTo(1);
      assertThat(asked(rig, GREEDY)).isEqualTo("blocked");
      assertThat(rig.send(hook, open).forwarded(hook)).isTrue();

      rig.apply(table(allows, Blocked.NOBODY));
      assertThat(opens(rig, hook, GREEDY, Rig.WEB)).isTrue();
    }
  }

  @Test
  void thePlaneFollowsAListThatChangesAnywhere() {
    try (Rig rig = Rig.open()) {
      for (String hosts : List.of("123", "1234", "234", "24", "254", "452", "45", "", "3")) {
        List<Prefix> list = hosts.chars().mapToObj(c -> net("198.51.100." + (char) c, 32)).toList();
        rig.apply(table(Features.NONE, new Blocked(list, Map.of())));
        for (String host : List.of("1", "2", "3", "4", "5")) {
          assertThat(opens(rig, Hook.XDP, "198.51.100." + host, Rig.WEB))
              .as("%s with %s", host, hosts)
              .isNotEqualTo(hosts.contains(host));
        }
      }
    }
  }

  @Test
  void aBlockAppliesToItsIpVersionAndItsService() {
    // The first 32 bits of 2001:db8:: are 32.1.13.184.
    var blocked =
        new Blocked(
            List.of(net("32.1.13.184", 32), net("2001:db8:c:1::", 64)),
            Map.of(OTHER, List.of(net(GREEDY, 32))));
    try (Rig rig = Rig.open()) {
      rig.apply(table(Features.NONE, blocked));
      assertThat(opens(rig, Hook.XDP, "2001:db8:c:1::9", WEB6)).isFalse();
      assertThat(opens(rig, Hook.XDP, "2001:db8:c:2::9", WEB6)).isTrue();
      assertThat(opens(rig, Hook.XDP, GREEDY, OTHER)).isFalse();
      assertThat(opens(rig, Hook.XDP, GREEDY, Rig.WEB)).isTrue();

      rig.apply(table(Features.NONE, new Blocked(blocked.everywhere(), Map.of())));
      assertThat(opens(rig, Hook.XDP, GREEDY, OTHER)).isTrue();
    }
  }
}
