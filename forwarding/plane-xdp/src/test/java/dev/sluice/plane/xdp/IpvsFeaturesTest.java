package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.Verdict;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Less common features and settings of the kernel's IPVS: docs/development/ipvs.md. */
@Tag("xdp")
class IpvsFeaturesTest {
  private static final int ESP = 50;
  private static final int AH = 51;

  private static void turnOn(Rig rig, String setting) {
    IpvsSysctls.Builder knobs = IpvsSysctls.IPVS.toBuilder();
    assertThat(knobs.set(setting, 1)).isTrue();
    rig.plane.setSysctls(knobs.build());
  }

  @ParameterizedTest
  @EnumSource
  void encryptedPacketsFollowTheirKeyExchange(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(
          Rig.table(
              Rig.key(dev.sluice.config.model.forwarding.Protocol.UDP, "192.0.2.10", 500),
              "rr",
              Rig.reals(1, 1)));
      Frame esp = Frame.tcp().protocol(ESP).payload(32);
      assertThat(rig.send(hook, esp).passed(hook)).as("before").isTrue();
      for (int client = 1; client < 5; client++) {
        String from = "198.51.100." + client;
        int server = rig.send(hook, Frame.udp().from(from, 500).at("192.0.2.10", 500)).server();
        for (int protocol : new int[] {ESP, AH}) {
          Frame packet = Frame.tcp().protocol(protocol).from(from, 0).payload(32);
          Outcome out = rig.send(hook, packet);
          assertThat(out.forwarded(hook)).isTrue();
          assertThat(out.server()).isEqualTo(server);
          byte[] sent = packet.bytes();
          assertThat(Arrays.copyOfRange(out.bytes(), 34, sent.length))
              .isEqualTo(Arrays.copyOfRange(sent, 34, sent.length));
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void bypassSendsAMarksPacketsOnWhenNoServerIsUsable(Hook hook) {
    var mark = dev.sluice.config.model.service.VirtualServer.Key.ofMark(9, 4);
    MarkRule rule =
        new MarkRule(
            9, 4, "", null, new Prefix(Rig.ip("203.0.113.0"), 24), null, Ports.ALL, Ports.ALL);
    ServiceTable table =
        new ServiceTable(List.of(SampleServices.of(mark, "rr", Rig.reals(0))), List.of(rule));
    try (Rig rig = Rig.open()) {
      rig.apply(table);
      Frame syn = Frame.tcp().at("203.0.113.5", 80);
      assertThat(rig.send(hook, syn).refused()).isTrue();
      turnOn(rig, "cache_bypass");
      assertThat(rig.send(hook, syn).passed(hook)).isTrue();
      assertThat(rig.verdict(Verdict.BYPASSED)).isEqualTo(1);
      rig.apply(
          new ServiceTable(List.of(SampleServices.of(mark, "rr", Rig.reals(1))), List.of(rule)));
      assertThat(rig.send(hook, syn).forwarded(hook)).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aServersPacketThatBelongsToNothingIsRefusedOnRequest(Hook hook) {
    Real nat = new Real(Rig.real(11, 1).key(), 1, ForwardingMethod.NAT);
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(Rig.WEB, "rr", List.of(nat)));
      Frame stray = Frame.tcp().from("10.2.0.11", 80).at("198.51.100.9", 4000).flags(Frame.ACK);
      assertThat(rig.send(hook, stray).passed(hook)).isTrue();
      turnOn(rig, "nat_icmp_send");
      assertThat(rig.send(hook, stray).refused()).isTrue();
      assertThat(rig.send(hook, stray.flags(Frame.RST)).passed(hook)).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource
  void anErrorAboutAnUnknownConnectionFindsTheServerOfAPureFunction(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(Rig.WEB, "maglev", Rig.reals(1, 1, 1, 1)));
      turnOn(rig, "schedule_icmp");
      for (int client = 1; client < 9; client++) {
        String from = "198.51.100." + client;
        byte[] quoted = Frame.tcp().from("192.0.2.10", 80).at(from, 4000).flags(Frame.ACK).bytes();
        byte[] error = Frame.tcp().protocol(1).from("203.0.113.1", 0).payload(40).bytes();
        error[34] = 3;
        error[35] = 4;
        System.arraycopy(quoted, 14, error, 42, 40);
        Outcome out = rig.send(hook, error);
        assertThat(out.forwarded(hook)).as(from).isTrue();
        // The connection's next packet finds the entry, and so the same server.
        Outcome next = rig.send(hook, Frame.tcp().from(from, 4000).flags(Frame.ACK));
        assertThat(next.forwarded(hook)).isTrue();
        assertThat(next.server()).isEqualTo(out.server());
      }
    }
  }
}
