package dev.sluice.diagnose.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Force;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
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
    assertThat(sentences(nat, false, true))
        .singleElement()
        .asString()
        .contains("192.0.2.10:80", "servers with NAT or full NAT")
        .endsWith("; remedy: sysctl -w net.ipv4.ip_forward=1 >> /etc/sysctl.d/zz-sluice.conf");
    assertThat(sentences(nat, true, false)).isEmpty();
    assertThat(sentences(table(WEB, ForwardingMethod.DR), false, false)).isEmpty();
    // Another director has the address.
    var elsewhere = new ServiceTable(List.of(nat.services().getFirst().in(Force.NEVER)));
    assertThat(sentences(elsewhere, false, false)).isEmpty();
  }

  private static ServiceTable marked(MarkRule... rules) {
    return table(MARK, ForwardingMethod.DR, rules);
  }

  @Test
  void aMarkNeedsARule() {
    assertThat(sentences(marked(), true, true)).containsExactly(Obstacles.unreached(MARK));
    assertThat(sentences(marked(rule(8, 4), rule(7, 6)), true, true)).hasSize(1);
    assertThat(sentences(marked(rule(7, 4)), true, true)).isEmpty();
  }

  @Test
  void eachIsToldOnce() {
    var obstacles = obstacles(_ -> true);
    assertThat(obstacles.look(marked(), false)).hasSize(1);
    assertThat(obstacles.look(marked(), false)).isEmpty();
    assertThat(obstacles.problems()).hasSize(1);
    var life = ProblemLifecycle.raised(ProblemCode.SERVICE_UNREACHABLE, obstacles::problems);
    assertThat(obstacles.look(marked(rule(7, 4)), false)).isEmpty();
    life.assertEnded();
    assertThat(obstacles.look(marked(), false)).hasSize(1);
  }

  @Test
  void ipvsSeesTheFirewallsMarks() {
    assertThat(obstacles(_ -> true).look(marked(), true)).isEmpty();
  }

  @Test
  void forwardingIsAProblemUntilItIsOn() {
    Set<String> on = new HashSet<>();
    Obstacles obstacles = obstacles(on::contains);
    ServiceTable nat = table(WEB, ForwardingMethod.NAT);
    assertThat(obstacles.look(nat, false)).hasSize(1);
    var life = ProblemLifecycle.raised(ProblemCode.FORWARDING_OFF, obstacles::problems);
    assertThat(life.problem().severity()).isEqualTo(Severity.CRITICAL);

    var allDown = new ServiceTable(List.of(new ServiceTable.Service(WEB, "rr", List.of())));
    assertThat(obstacles.look(allDown, false)).isEmpty();
    assertThat(obstacles.problems()).containsExactly(life.problem());

    on.add("net.ipv4.ip_forward");
    assertThat(obstacles.look(nat, false)).isEmpty();
    life.assertEnded();
  }

  private static Obstacles obstacles(Predicate<String> isOn) {
    return new Obstacles(() -> NameLookup.of(Configuration.empty()), _ -> true, isOn);
  }

  private static List<String> sentences(ServiceTable table, boolean ipv4, boolean ipv6) {
    return obstacles(name -> name.startsWith("net.ipv4") ? ipv4 : ipv6).look(table, false).stream()
        .map(Problem::sentence)
        .toList();
  }
}
