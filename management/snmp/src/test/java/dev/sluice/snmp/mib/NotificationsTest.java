package dev.sluice.snmp.mib;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.Value;
import dev.sluice.snmp.agentx.VarBind;
import dev.sluice.snmp.mib.AnswersTest.Director;
import dev.sluice.snmp.subject.News;
import dev.sluice.snmp.subject.News.Stage;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class NotificationsTest {
  private static final String SITE =
      """
      vrrp_instance one {
        state MASTER
        interface eth0
        virtual_router_id 51
        priority 100
        virtual_ipaddress {
          10.0.0.100/24
        }
      }
      virtual_server 10.0.0.100 80 {
        lb_kind DR
        protocol TCP
        real_server 10.0.0.11 80 {
        }
      }
      """;

  private static List<List<VarBind>> told(String keywords, News news) {
    var director = new Director("global_defs {\n router_id lb1\n" + keywords + "\n}\n" + SITE);
    return Notifications.of(
        news, new State(director.situation(), new ServicePages(director, () -> 1)));
  }

  private static VarBind kind(String name) {
    return new VarBind(Oid.of("1.3.6.1.6.3.1.1.4.1.0"), new Value.Name(Oid.of(name)));
  }

  @Test
  void nothingIsToldUnasked() {
    var news = new News.Instance("one", Stage.MASTER);
    assertThat(told("enable_snmp_vrrp", news)).isEmpty();
    assertThat(told("enable_traps", news)).isEmpty();
    assertThat(told("enable_traps\n enable_snmp_checker", news)).isEmpty();
  }

  @Test
  void aNewStateComesWithTheFirstOne() {
    String mib = "1.3.6.1.4.1.9586.100.5.";
    assertThat(told("enable_traps\n enable_snmp_vrrp", new News.Instance("one", Stage.FAULT)))
        .containsExactly(
            List.of(
                kind(mib + "2.10.0.2"),
                new VarBind(Oid.of(mib + "2.3.1.2"), Value.text("one")),
                new VarBind(Oid.of(mib + "2.3.1.4"), new Value.Int(3)),
                new VarBind(Oid.of(mib + "2.3.1.5"), new Value.Int(2)),
                new VarBind(Oid.of(mib + "1.2.0"), Value.text("lb1"))));
  }

  @Test
  void aWrongPasswordNamesItsSender() {
    InetAddress sender = InetAddress.ofLiteral("10.0.0.9");
    var news = new News.Rejected("one", News.Flaw.AUTH_FAILURE, sender);
    assertThat(told("enable_traps\n enable_snmp_rfc", news))
        .containsExactly(
            List.of(
                kind("1.3.6.1.2.1.68.0.2"),
                new VarBind(Oid.of("1.3.6.1.2.1.68.1.5.0.51"), new Value.Address(sender)),
                new VarBind(Oid.of("1.3.6.1.2.1.68.1.6.0.51"), new Value.Int(3))));
    assertThat(told("enable_traps\n enable_snmp_vrrp", news)).isEmpty();
  }

  @Test
  void aPacketFromFarAwayIsAProtocolError() {
    var news = new News.Rejected("one", News.Flaw.TTL, InetAddress.ofLiteral("10.0.0.9"));
    assertThat(told("enable_traps\n enable_snmp_rfcv3", news))
        .containsExactly(
            List.of(
                kind("1.3.6.1.2.1.207.0.2"),
                new VarBind(Oid.of("1.3.6.1.2.1.207.1.2.5.1.6.0.51.1"), new Value.Int(1))));
  }

  @Test
  void aServerIsToldWithWhatIsLeftOfItsService() {
    var director = new Director("global_defs {\n enable_traps\n enable_snmp_checker\n}\n" + SITE);
    var state = new State(director.situation(), new ServicePages(director, () -> 1));
    var real = new RealKey(InetAddress.ofLiteral("10.0.0.11"), 80);
    var news = new News.Real(director.situation().services().getFirst().key(), real, false);
    assertThat(Notifications.of(news, state))
        .singleElement()
        .satisfies(objects ->
            assertThat(objects)
                .contains(
                    kind("1.3.6.1.4.1.9586.100.5.3.5.0.1"),
                    new VarBind(Oid.of("1.3.6.1.4.1.9586.100.5.3.4.1.6"), new Value.Int(2)),
                    new VarBind(Oid.of("1.3.6.1.4.1.9586.100.5.3.3.1.20"), new Value.Gauge(1))));
  }
}
