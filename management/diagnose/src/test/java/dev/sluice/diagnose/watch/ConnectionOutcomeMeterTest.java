package dev.sluice.diagnose.watch;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.VIP;
import static dev.sluice.director.testing.Blocks.WEB;
import static dev.sluice.director.testing.Blocks.noNames;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.FailureReason;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ConnectionAttempts;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Scheduling;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** From a plane's counts to the outcomes of attempts, second by second. */
class ConnectionOutcomeMeterTest {
  private static final VirtualServer.Key DNS = new VirtualServer.Key(VIP, 53, Protocol.UDP);

  private final ConnectionOutcomeMeter meter = new ConnectionOutcomeMeter();
  private ServiceTable table = table(WEB, ForwardingMethod.DR);
  private @Nullable Map<VirtualServer.Key, ConnectionAttempts> attempts = Map.of();
  private DataPlane.Counters counters = DataPlane.Counters.NONE;
  private boolean proxying;
  private boolean late;

  private final DataPlane plane =
      (DataPlane)
          Proxy.newProxyInstance(
              DataPlane.class.getClassLoader(),
              new Class<?>[] {DataPlane.class},
              (_, method, _) ->
                  switch (method.getName()) {
                    case "areAttemptsLate" -> late;
                    case "attempts" -> attempts;
                    case "isProxying" -> proxying;
                    case "changedServices" -> Set.of(WEB);
                    case "sampledCounters" ->
                        List.of(
                            new DataPlane.ServiceCounters(
                                WEB,
                                counters,
                                List.of(new DataPlane.RealCounters(ONE, 0, 0, counters))));
                    default -> null;
                  });

  private static ServiceTable table(VirtualServer.Key key, ForwardingMethod method) {
    return new ServiceTable(
        List.of(
            new ServiceTable.Service(
                key,
                Scheduling.of("rr"),
                Persistence.NONE,
                Features.NONE,
                List.of(new ServiceTable.Real(ONE, 1, method)))));
  }

  private void pass(int seconds, VirtualServer.Key service, ConnectionAttempts each) {
    attempts = Map.of(service, each);
    IntStream.range(0, seconds).forEach(_ -> meter.sample(plane, table));
  }

  private ClientCounts lastMinute(VirtualServer.Key service) {
    return meter.recent(service, TrafficReport.MAX_HISTORY_SECONDS);
  }

  private static ConnectionAttempts tcp(long opened, long completed, long refused, long pending) {
    return new ConnectionAttempts(opened, completed, refused, pending, 0, Map.of());
  }

  private static ConnectionAttempts udp(long flows, long replies) {
    return new ConnectionAttempts(flows, 0, 0, 0, replies, Map.of());
  }

  @Test
  void handshakesThatAreUnderWayAreNoFailures() {
    pass(1, WEB, tcp(1000, 920, 0, 80));
    pass(10, WEB, tcp(1000, 1000, 0, 80));
    pass(1, WEB, tcp(0, 80, 0, 0));
    assertThat(lastMinute(WEB)).isEqualTo(new ClientCounts(11_000, 0, 0, 0, 0, 0, 0, 0));
  }

  @Test
  void repeatedSynsDelayAFailureByUpToOneSecond() {
    pass(2, WEB, tcp(10, 0, 0, 50));
    assertThat(lastMinute(WEB).unanswered()).isEqualTo(10);
    pass(1, WEB, tcp(0, 0, 0, 50));
    assertThat(lastMinute(WEB).unanswered()).isEqualTo(20);
  }

  @Test
  void aLateSweepFailsNoHandshake() {
    pass(1, WEB, tcp(100, 20, 0, 80));
    late = true;
    pass(3, WEB, ConnectionAttempts.NONE);
    late = false;
    pass(1, WEB, tcp(0, 80, 0, 0));
    assertThat(lastMinute(WEB)).isEqualTo(new ClientCounts(100, 0, 0, 0, 0, 0, 0, 0));
  }

  @Test
  void repliesDoNotHideRefusedFlows() {
    table = table(DNS, ForwardingMethod.NAT);
    pass(1, DNS, new ConnectionAttempts(10, 0, 5, 0, 500, Map.of()));
    assertThat(lastMinute(DNS)).isEqualTo(new ClientCounts(5, 0, 0, 0, 0, 5, 0, 0));
  }

  @Test
  void lateSuccessesDoNotHideTheNextOutage() {
    pass(5, WEB, tcp(10, 0, 0, 0));
    pass(1, WEB, tcp(0, 50, 0, 0));
    pass(1, WEB, tcp(10, 0, 4, 0));
    assertThat(meter.recent(WEB, 1)).isEqualTo(new ClientCounts(0, 0, 0, 0, 0, 4, 6, 0));
  }

  @Test
  void aSynFloodLeavesTheServedRateAsItIs() {
    pass(5, WEB, tcp(100_010, 10, 0, 4000));
    assertThat(meter.recent(WEB, 5).served()).isEqualTo(50);
  }

  @Test
  void dropsAreSortedByReason() {
    var drops =
        Map.of(
            "denied",
            1L,
            "blocked",
            2L,
            "guarded",
            10L,
            "limited",
            20L,
            "no_server",
            100L,
            "collision",
            1000L,
            "unsolicited",
            7L,
            "too_big",
            7L);
    pass(1, WEB, new ConnectionAttempts(0, 0, 0, 0, 0, drops));
    assertThat(lastMinute(WEB)).isEqualTo(new ClientCounts(0, 0, 3, 30, 100, 0, 0, 1000));
    assertThat(lastMinute(WEB).mainReason()).isEqualTo(FailureReason.OTHER);
  }

  @Test
  void udpByNatIsEvaluatedByReplies() {
    table = table(DNS, ForwardingMethod.NAT);
    pass(3, DNS, udp(10, 500));
    pass(3, DNS, udp(10, 0));
    pass(1, DNS, udp(0, 0));
    assertThat(lastMinute(DNS)).isEqualTo(new ClientCounts(30, 0, 0, 0, 0, 0, 30, 0));
    assertThat(meter.blindSpot(DNS)).isNull();
  }

  @Test
  void udpByDirectRoutingIsUnverifiedAndSaysHowToCheck() {
    table = table(DNS, ForwardingMethod.DR);
    pass(3, DNS, udp(10, 0));
    assertThat(lastMinute(DNS)).isEqualTo(new ClientCounts(0, 30, 0, 0, 0, 0, 0, 0));
    assertThat(meter.blindSpot(DNS)).contains("cannot see", "tcpdump");
  }

  @Test
  void behindTheSynProxyAServerHasASecondToAccept() {
    proxying = true;
    pass(1, WEB, tcp(10, 4, 0, 0));
    pass(1, WEB, tcp(0, 1, 0, 0));
    assertThat(lastMinute(WEB)).isEqualTo(new ClientCounts(5, 0, 0, 0, 0, 0, 5, 0));
  }

  @Test
  void syslogByNatIsNotExpectedToReply() {
    var syslog = new VirtualServer.Key(VIP, 514, Protocol.UDP);
    table = table(syslog, ForwardingMethod.NAT);
    pass(3, syslog, udp(10, 0));
    assertThat(lastMinute(syslog)).isEqualTo(new ClientCounts(0, 30, 0, 0, 0, 0, 0, 0));
  }

  @Test
  void aFirewallMarkIsEvaluatedByTheProtocolOfItsRules() {
    var mark = VirtualServer.Key.ofMark(7, 4);
    var services = table(mark, ForwardingMethod.DR).services();
    table = new ServiceTable(services, List.of(rule(Protocol.TCP), rule(Protocol.UDP)));
    pass(1, mark, tcp(10, 6, 0, 0));
    assertThat(meter.recent(mark, 1)).isEqualTo(new ClientCounts(6, 4, 0, 0, 0, 0, 0, 0));
    table = new ServiceTable(services, List.of(rule(Protocol.TCP)));
    pass(1, mark, tcp(10, 6, 0, 0));
    assertThat(meter.recent(mark, 1)).isEqualTo(new ClientCounts(6, 0, 0, 0, 0, 0, 4, 0));
  }

  private static ServiceTable.MarkRule rule(Protocol protocol) {
    return new ServiceTable.MarkRule(
        7, 4, "", null, null, protocol, ServiceTable.Ports.ALL, ServiceTable.Ports.ALL);
  }

  @Test
  void ipvsShowsOnlyWhetherNatServersAnswerAtAll() {
    attempts = null;
    table = table(WEB, ForwardingMethod.NAT);
    long[][] connectionsAndReplies = {{500, 900}, {510, 930}, {520, 930}, {520, 930}};
    for (long[] totals : connectionsAndReplies) {
      counters = new DataPlane.Counters(totals[0], 0, totals[1], 0, 0);
      meter.sample(plane, table);
    }
    assertThat(lastMinute(WEB)).isEqualTo(new ClientCounts(0, 10, 0, 0, 0, 0, 10, 0));
    assertThat(meter.blindSpot(WEB)).contains("IPVS");
  }

  @Test
  void theHistoryEndsNowAndAnIdleServiceIsNoLongerSampled() {
    pass(1, WEB, tcp(3, 3, 0, 0));
    pass(2, WEB, ConnectionAttempts.NONE);
    assertThat(meter.history(WEB, 60)).extracting(ClientCounts::served).containsExactly(3L, 0L, 0L);
    pass(58, WEB, ConnectionAttempts.NONE);
    assertThat(meter.services()).isEmpty();
    assertThat(meter.history(WEB, 60)).hasSize(60).containsOnly(ClientCounts.NONE);
  }

  @Test
  void theReportListsOnlyServicesWithAttemptsInTheRequestedSeconds() {
    pass(1, WEB, tcp(3, 3, 0, 0));
    pass(5, WEB, ConnectionAttempts.NONE);
    assertThat(meter.report(6, noNames()).services()).hasSize(1);
    assertThat(meter.report(5, noNames()).services()).isEmpty();
  }

  @Test
  void aRemovedServiceIsNotReportedAndContinuesIfItReturns() {
    ServiceTable before = table;
    pass(1, WEB, tcp(3, 3, 0, 0));
    table = ServiceTable.empty();
    pass(10, WEB, ConnectionAttempts.NONE);
    assertThat(meter.report(60, noNames()).services()).isEmpty();
    table = before;
    pass(20, WEB, tcp(1, 1, 0, 0));
    assertThat(lastMinute(WEB).served()).isEqualTo(23);
  }
}
