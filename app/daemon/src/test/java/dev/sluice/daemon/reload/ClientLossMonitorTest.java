package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.plan.ServicePlan;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The warning about clients that a reload has lost. */
class ClientLossMonitorTest {
  private static final ClientCounts SERVED = new ClientCounts(10, 0, 0, 0, 0, 0, 0, 0);
  private static final ClientCounts DENIED = new ClientCounts(0, 0, 20, 0, 0, 0, 0, 0);
  private static final String FILE =
      """
      vrrp_instance web {
        interface eth0
        virtual_router_id 1
        virtual_ipaddress {
          10.0.0.9/24
        }
      }
      virtual_server 10.0.0.9 80 {
        lb_kind DR
        protocol TCP
        real_server 10.0.0.1 80 {
        }
      }
      """;
  private static final String DENY = FILE.replace("lb_kind DR", "lb_kind DR\ndeny 10.0.0.0/8");
  private static final String WRONG_DEVICE = FILE.replace("9/24", "9/24 dev eth1");
  private static final String ANNOUNCE = "announce {\n virtual_ipaddress {\n 10.0.0.9\n }\n}\n";
  private static final ClientCounts FEW_UNANSWERED = new ClientCounts(0, 0, 0, 0, 0, 0, 4, 0);

  private final List<ClientCounts> history = new ArrayList<>();
  private boolean leftToPeers;
  private Configuration running = parse(FILE);
  private final ClientLossMonitor watch =
      new ClientLossMonitor(
          new ClientLossMonitor.Meter() {
            @Override
            public long sampleCount() {
              return history.size();
            }

            @Override
            public List<ClientCounts> history(String service, int seconds) {
              return history.subList(Math.max(0, history.size() - seconds), history.size());
            }

            @Override
            public List<String> activeServices() {
              return List.of("10.0.0.9:80/tcp");
            }

            @Override
            public boolean isLeftToPeers(String service) {
              return leftToPeers;
            }
          });

  private static Configuration parse(String text) {
    return ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector("a")).configuration();
  }

  @BeforeEach
  void serveForAMinute() {
    pass(60, SERVED);
  }

  private void pass(int seconds, ClientCounts each) {
    for (int i = 0; i < seconds; i++) {
      history.add(each);
      watch.tick();
    }
  }

  private void change(String text, boolean watched) {
    Configuration next = parse(text);
    watch.onChange(
        new ClientLossMonitor.Change(
            Instant.EPOCH, "web changed (deny)", running, next, _ -> false, watched),
        ServiceImpactAnalyzer.find(
            new PlanDifference(
                ServicePlan.of(running, true, true), ServicePlan.of(next, true, true)),
            _ -> false));
    running = next;
  }

  private ProblemLifecycle lose(String text, ClientCounts each) {
    change(text, true);
    pass(5, each);
    return ProblemLifecycle.raised(ProblemCode.CLIENTS_LOST_AFTER_CHANGE, watch::problems);
  }

  @Test
  void theWarningNamesTheChangeAndEndsAfterTenMinutes() {
    ProblemLifecycle warning = lose(DENY, DENIED);
    assertThat(warning.problem().severity()).isEqualTo(Severity.WARNING);
    assertThat(warning.problem().summary())
        .contains("10 clients a second", "denied", "1970-01-01T00:00:00Z", "web changed (deny)");
    assertThat(warning.problem().remedy()).startsWith("'sluice rollback' undoes");
    pass(595, DENIED);
    assertThat(watch.problems()).hasSize(1);
    pass(1, DENIED);
    warning.assertEnded();
  }

  @Test
  void itEndsWhenClientsAreServedAgain() {
    ProblemLifecycle warning = lose(DENY, DENIED);
    pass(100, DENIED);
    pass(3, SERVED);
    warning.assertEnded();
  }

  @Test
  void itEndsWhenTheChangeIsUndoneAlthoughTheClientsHaveLeft() {
    ProblemLifecycle warning = lose(DENY, DENIED);
    change(FILE, true);
    pass(30, ClientCounts.NONE);
    warning.assertEnded();
  }

  @Test
  void itNoLongerAdvisesARollbackAfterALaterChange() {
    var _ = lose(DENY, DENIED);
    pass(30, DENIED);
    change(DENY.replace("protocol TCP", "protocol TCP\nlb_algo rr"), true);
    pass(10, DENIED);
    assertThat(watch.problems().getFirst().remedy()).startsWith("undo that change in the file");
  }

  @Test
  void aServiceThatMovesOrLosesItsAddressIsReported() {
    var _ = lose(FILE.replace("TCP", "UDP"), ClientCounts.NONE);
    assertThat(watch.problems().getFirst().summary()).contains("reappear in 10.0.0.9:80/udp");
    change(FILE, true);
    pass(60, SERVED);
    assertThat(lose(WRONG_DEVICE, ClientCounts.NONE).problem().summary())
        .contains("was on eth0 and is now on eth1");
  }

  @Test
  void aFewWorkersThatAreDeniedAreALoss() {
    pass(60, new ClientCounts(500, 0, 0, 0, 0, 0, 0, 0));
    var _ = lose(DENY, new ClientCounts(0, 0, 4, 0, 0, 0, 0, 0));
  }

  @Test
  void aFewWorkersThatGetNoAnswerFromANewLocalAddressAreALoss() {
    String fullNat = FILE.replace("lb_kind DR", "lb_kind FNAT");
    change(fullNat, false);
    pass(60, new ClientCounts(500, 0, 0, 0, 0, 0, 0, 0));
    var _ = lose(fullNat + ANNOUNCE, FEW_UNANSWERED);
  }

  @Test
  void announcingAVipIsNotBlamedIfTheServersSeeTheSameAddresses() {
    for (String kind : List.of("lb_kind DR", "lb_kind FNAT\nlocal_address 10.0.0.5")) {
      String file = FILE.replace("lb_kind DR", kind);
      change(file, false);
      pass(60, new ClientCounts(500, 0, 0, 0, 0, 0, 0, 0));
      change(file + ANNOUNCE, true);
      pass(5, FEW_UNANSWERED);
      assertThat(watch.problems()).as(kind).isEmpty();
    }
  }

  @Test
  void aScanHidesNeitherTheLossNorTheRecovery() {
    ClientCounts scan = new ClientCounts(0, 0, 100, 0, 0, 0, 0, 0);
    pass(60, SERVED.plus(scan));
    ProblemLifecycle warning = lose(DENY, DENIED.plus(scan));
    pass(100, DENIED.plus(scan));
    assertThat(watch.problems()).hasSize(1);
    pass(3, SERVED.plus(scan));
    warning.assertEnded();
  }

  @Test
  void theWarningSaysWhenAnotherDirectorHasTakenOver() {
    assertThat(lose(DENY, DENIED).problem().summary()).doesNotContain("another director");
    leftToPeers = true;
    pass(30, ClientCounts.NONE);
    assertThat(watch.problems().getFirst().summary()).contains("now left to another director");
  }

  @Test
  void clientsThatGoToThePeerAreNotLost() {
    change(WRONG_DEVICE, true);
    leftToPeers = true;
    pass(30, ClientCounts.NONE);
    assertThat(watch.problems()).isEmpty();
  }

  @Test
  void clientsThatStopOnTheirOwnAreNotLost() {
    change(DENY, true);
    pass(30, ClientCounts.NONE);
    assertThat(watch.problems()).isEmpty();
  }

  @Test
  void aSimpleRemovalIsIntended() {
    change(FILE.substring(0, FILE.indexOf("virtual_server")), true);
    pass(30, ClientCounts.NONE);
    assertThat(watch.problems()).isEmpty();
  }

  @Test
  void aTrialOfAllDirectorsIsLeftToItsCommand() {
    change(DENY, false);
    pass(30, DENIED);
    assertThat(watch.problems()).isEmpty();
  }

  @Test
  void aLossCountsForAMinuteIfTheChangeIsNotProvenByThen() {
    change(DENY, true);
    pass(40, ClientCounts.NONE);
    pass(5, new ClientCounts(0, 0, 50, 0, 0, 0, 0, 0));
    assertThat(watch.problems()).hasSize(1);
  }

  @Test
  void aLaterLossIsNotBlamedOnAChangeThatHasServedClients() {
    change(DENY, true);
    pass(12, SERVED);
    pass(30, DENIED);
    assertThat(watch.problems()).isEmpty();
  }

  @Test
  void aChangeThatIsRepeatedRightAfterItsRollbackIsReported() {
    change(DENY, false);
    pass(4, DENIED);
    change(FILE, false);
    pass(1, DENIED);
    pass(1, SERVED);
    change(DENY, true);
    pass(2, SERVED);
    pass(20, DENIED);
    assertThat(watch.problems()).hasSize(1);
  }
}
