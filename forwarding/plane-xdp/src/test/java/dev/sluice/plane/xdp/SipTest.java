package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.Connection;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.Verdict;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Persistence by SIP's calls: docs/development/ipvs.md#persistence. */
@Tag("xdp")
class SipTest {
  private static final VirtualServer.Key PHONES = Rig.key(Protocol.UDP, "192.0.2.10", 5060);

  private static ServiceTable table(boolean onePacket, int prefix) {
    return new ServiceTable(
        List.of(
            new ServiceTable.Service(
                PHONES,
                Scheduling.of("rr"),
                new Persistence(360, prefix),
                Features.of(onePacket, "sip"),
                Rig.reals(1, 1, 1, 1))));
  }

  private static String message(String call, int padding) {
    return "INVITE sip:bob@example.org SIP/2.0\r\n"
        + "Via: SIP/2.0/UDP 198.51.100.1:5060;branch=z9hG4bK"
        + "x".repeat(padding)
        + "\r\nCall-Info: <http://example.org/call-id: no>\r\n"
        + call
        + "CSeq: 1 INVITE\r\n\r\n";
  }

  private static Frame datagram(int port, String text) {
    return Frame.udp().from("198.51.100.1", port).at("192.0.2.10", 5060).payload(text);
  }

  private static Outcome send(Rig rig, Hook hook, int port, String call) {
    return rig.send(hook, datagram(port, message(call, 0)));
  }

  @ParameterizedTest
  @EnumSource
  void aCallStaysWithItsServerFromWhateverPortItComes(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(table(true, 32));
      List<Integer> servers = new ArrayList<>();
      for (int call = 0; call < 4; call++) {
        servers.add(send(rig, hook, 5060, "Call-ID: a84b4c76e66710-" + call + "\r\n").server());
      }
      assertThat(servers).doesNotHaveDuplicates();
      for (int call = 0; call < 4; call++) {
        String id = "a84b4c76e66710-" + call;
        int server = servers.get(call);
        assertThat(send(rig, hook, 5060, "Call-ID: " + id + "\r\n").server()).isEqualTo(server);
        assertThat(send(rig, hook, 999, "i:" + id + "\r\n").server()).isEqualTo(server);
        assertThat(send(rig, hook, 999, "CALL-ID \t:  " + id + "\n").server()).isEqualTo(server);
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void whatHasNoCallIsDropped(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(table(false, 32));
      assertThat(send(rig, hook, 1, "").dropped(hook)).isTrue();
      assertThat(send(rig, hook, 2, "Call-ID: \r\n").dropped(hook)).isTrue();
      assertThat(send(rig, hook, 3, "Call-ID: " + "x".repeat(256) + "\r\n").dropped(hook)).isTrue();
      assertThat(rig.send(hook, datagram(4, "\r\n\r\n")).dropped(hook)).isTrue();
      assertThat(rig.send(hook, datagram(5, "")).dropped(hook)).isTrue();
      assertThat(rig.send(hook, datagram(6, "x\r\nCall-ID: cut")).dropped(hook)).isTrue();
      assertThat(rig.verdict(Verdict.NO_CALL)).isEqualTo(6);
      for (int padding = 0; padding < 9; padding++) {
        String text = "x\r\n" + "y".repeat(padding) + "\r\nCall-ID: z\r";
        assertThat(rig.send(hook, datagram(100 + padding, text)).forwarded(hook)).isTrue();
      }
      Frame far = datagram(7, message("Call-ID: far\r\n", 1200));
      assertThat(rig.send(hook, far).forwarded(hook)).isTrue();
    }
  }

  @Test
  void aListingShowsTheCall() {
    try (Rig rig = Rig.open()) {
      rig.apply(table(true, 24));
      var _ = send(rig, Hook.XDP, 5060, "Call-ID: 1@example.org\r\n");
      Connection template = rig.plane.connections(2).getFirst();
      assertThat(template.callId()).isEqualTo("1@example.org");
      assertThat(template.client()).isEqualTo(Rig.ip("198.51.100.0"));
      assertThat(template.clientPort()).isZero();
      assertThat(template.expiresInSeconds()).isEqualTo(360);
      rig.plane.setClock(1362);
      rig.plane.tick();
      assertThat(rig.plane.connections(2)).isEmpty();
    }
  }

  @Test
  void aCallThatGoesOnOutlivesItsTime() {
    try (Rig rig = Rig.open()) {
      rig.apply(table(false, 32));
      int server = send(rig, Hook.XDP, 5060, "Call-ID: long\r\n").server();
      for (int second = 1100; second < 2000; second += 100) {
        rig.plane.setClock(second);
        rig.plane.tick();
        assertThat(send(rig, Hook.XDP, 5060, "Call-ID: long\r\n").server()).isEqualTo(server);
      }
      assertThat(send(rig, Hook.XDP, 5061, "Call-ID: long\r\n").server()).isEqualTo(server);
    }
  }

  @Test
  void ipv6HasCallsToo() {
    String vip = "2001:db8:9::9";
    try (Rig rig = Rig.open()) {
      List<ServiceTable.Real> reals = new ArrayList<>();
      for (int i = 11; i < 15; i++) {
        reals.add(
            new ServiceTable.Real(
                new ServiceTable.RealKey(Rig.ip("2001:db8:2::" + i), 5060),
                1,
                dev.sluice.config.model.forwarding.ForwardingMethod.DR));
      }
      rig.apply(
          new ServiceTable(
              List.of(
                  new ServiceTable.Service(
                      Rig.key(Protocol.UDP, vip, 5060),
                      Scheduling.of("rr"),
                      new Persistence(360, 128),
                      Features.of(true, "sip"),
                      reals))));
      List<Integer> servers = new ArrayList<>();
      for (int i = 0; i < 8; i++) {
        byte[] text = message("Call-ID: " + i % 4 + "\r\n", i).getBytes(StandardCharsets.US_ASCII);
        byte[] udp = Ip6.udp("2001:db8:c::1", 5060 + i, vip, 5060, text.length);
        System.arraycopy(text, 0, udp, 8, text.length);
        Hook hook = i < 4 ? Hook.XDP : Hook.TC;
        servers.add(
            rig.send(hook, Ip6.frame(Ip6.packet("2001:db8:c::1", vip, 17, 64, udp))).server());
      }
      assertThat(servers.subList(0, 4)).doesNotHaveDuplicates();
      assertThat(servers.subList(4, 8)).isEqualTo(servers.subList(0, 4));
    }
  }
}
