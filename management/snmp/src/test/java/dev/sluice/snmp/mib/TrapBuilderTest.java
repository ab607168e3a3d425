package dev.sluice.snmp.mib;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.SnmpValue;
import dev.sluice.snmp.agentx.VarBind;
import dev.sluice.snmp.mib.SnmpRequestHandlerTest.Director;
import dev.sluice.snmp.subject.TrapEvent;
import dev.sluice.snmp.subject.TrapEvent.Stage;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class TrapBuilderTest {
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

  private static List<List<VarBind>> told(String keywords, TrapEvent news) {
    var director = new Director("global_defs {\n router_id lb1\n" + keywords + "\n}\n" + SITE);
    return TrapBuilder.of(
        news, new MibSnapshot(director.snapshot(), new ServicePageCache(director, () -> 1)));
  }

  private static VarBind kind(String name) {
    return new VarBind(Oid.of("1.3.6.1.6.3.1.1.4.1.0"), new SnmpValue.Name(Oid.of(name)));
  }

  @Test
  void nothingIsSentUnlessEnabled() {
    var news = new TrapEvent.Instance("one", Stage.MASTER);
    assertThat(told("enable_snmp_vrrp", news)).isEmpty();
    assertThat(told("enable_traps", news)).isEmpty();
    assertThat(told("enable_traps\n enable_snmp_checker", news)).isEmpty();
  }

  @Test
  void aNewStateComesWithTheFirstOne() {
    String mib = "1.3.6.1.4.1.9586.100.5.";
    assertThat(told("enable_traps\n enable_snmp_vrrp", new TrapEvent.Instance("one", Stage.FAULT)))
        .containsExactly(
            List.of(
                kind(mib + "2.10.0.2"),
                new VarBind(Oid.of(mib + "2.3.1.2"), SnmpValue.text("one")),
                new VarBind(Oid.of(mib + "2.3.1.4"), new SnmpValue.Int(3)),
                new VarBind(Oid.of(mib + "2.3.1.5"), new SnmpValue.Int(2)),
                new VarBind(Oid.of(mib + "1.2.0"), SnmpValue.text("lb1"))));
  }

  @Test
  void aWrongPasswordNamesItsSender() {
    InetAddress sender = InetAddress.ofLiteral("10.0.0.9");
    var news = new TrapEvent.Rejected("one", TrapEvent.PacketError.AUTH_FAILURE, sender);
    assertThat(told("enable_traps\n enable_snmp_rfc", news))
        .containsExactly(
            List.of(
                kind("1.3.6.1.2.1.68.0.2"),
                new VarBind(Oid.of("1.3.6.1.2.1.68.1.5.0.51"), new SnmpValue.Address(sender)),
                new VarBind(Oid.of("1.3.6.1.2.1.68.1.6.0.51"), new SnmpValue.Int(3))));
    assertThat(told("enable_traps\n enable_snmp_vrrp", news)).isEmpty();
  }

  @Test
  void aPacketFromFarAwayIsAProtocolError() {
    var news =
        new TrapEvent.Rejected("one", TrapEvent.PacketError.TTL, InetAddress.ofLiteral("10.0.0.9"));
    assertThat(told("enable_traps\n enable_snmp_rfcv3", news))
        .containsExactly(
            List.of(
                kind("1.3.6.1.2.1.207.0.2"),
                new VarBind(Oid.of("1.3.6.1.2.1.207.1.2.5.1.6.0.51.1"), new SnmpValue.Int(1))));
  }

  @Test
  void aServerNotificationIncludesWhatIsLeftOfItsService() {
    var director = new Director("global_defs {\n enable_traps\n enable_snmp_checker\n}\n" + SITE);
    var state = new MibSnapshot(director.snapshot(), new ServicePageCache(director, () -> 1));
    var real = new RealKey(InetAddress.ofLiteral("10.0.0.11"), 80);
    var news = new TrapEvent.Real(director.snapshot().services().getFirst().key(), real, false);
    assertThat(TrapBuilder.of(news, state))
        .singleElement()
        .satisfies(objects ->
            assertThat(objects)
                .contains(
                    kind("1.3.6.1.4.1.9586.100.5.3.5.0.1"),
                    new VarBind(Oid.of("1.3.6.1.4.1.9586.100.5.3.4.1.6"), new SnmpValue.Int(2)),
                    new VarBind(
                        Oid.of("1.3.6.1.4.1.9586.100.5.3.3.1.20"), new SnmpValue.Gauge(1))));
  }
}
