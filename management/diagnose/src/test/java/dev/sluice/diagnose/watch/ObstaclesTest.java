package dev.sluice.diagnose.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Force;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class ObstaclesTest {
  private static final VirtualServer.Key WEB =
      new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.10"), 80, Protocol.TCP);
  private static final VirtualServer.Key MARK = VirtualServer.Key.ofMark(7, 4);

  private static ServiceTable table(
      VirtualServer.Key key, ForwardingMethod method, MarkRule... rules) {
    Real real = new Real(new RealKey(InetAddress.ofLiteral("10.0.0.1"), 80), 1, method);
    var service = new ServiceTable.Service(key, "rr", List.of(real));
    return new ServiceTable(List.of(service), List.of(rules));
  }

  private static MarkRule rule(long mark, int ipVersion) {
    return new MarkRule(mark, ipVersion, "", null, null, null, Ports.ALL, Ports.ALL);
  }

  @Test
  void answersNeedForwarding() {
    ServiceTable nat = table(WEB, ForwardingMethod.NAT);
    assertThat(Obstacles.of(nat, false, true))
        .singleElement()
        .asString()
        .contains("192.0.2.10:80", "servers with NAT or full NAT")
        .endsWith("; remedy: sysctl -w net.ipv4.ip_forward=1");
    assertThat(Obstacles.of(nat, true, false)).isEmpty();
    assertThat(Obstacles.of(table(WEB, ForwardingMethod.DR), false, false)).isEmpty();
    // Another director has the address.
    var elsewhere = new ServiceTable(List.of(nat.services().getFirst().in(Force.NEVER)));
    assertThat(Obstacles.of(elsewhere, false, false)).isEmpty();
  }

  private static ServiceTable marked(MarkRule... rules) {
    return table(MARK, ForwardingMethod.DR, rules);
  }

  @Test
  void aMarkNeedsARule() {
    assertThat(Obstacles.of(marked(), true, true)).containsExactly(Obstacles.unreached(MARK));
    assertThat(Obstacles.of(marked(rule(8, 4), rule(7, 6)), true, true)).hasSize(1);
    assertThat(Obstacles.of(marked(rule(7, 4)), true, true)).isEmpty();
  }

  @Test
  void eachIsToldOnce() {
    var obstacles = new Obstacles();
    assertThat(obstacles.look(marked(), false)).hasSize(1);
    assertThat(obstacles.look(marked(), false)).isEmpty();
    assertThat(obstacles.known()).hasSize(1);
    assertThat(obstacles.look(marked(rule(7, 4)), false)).isEmpty();
    assertThat(obstacles.known()).isEmpty();
    assertThat(obstacles.look(marked(), false)).hasSize(1);
  }

  @Test
  void ipvsSeesTheFirewallsMarks() {
    assertThat(new Obstacles().look(marked(), true)).isEmpty();
  }
}
