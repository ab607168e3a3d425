package dev.sluice.director.catalog;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.WEB;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.check.CheckOutcome;
import dev.sluice.check.CheckPhase;
import dev.sluice.check.CheckResult;
import dev.sluice.check.CheckTarget;
import dev.sluice.check.ProbeReport;
import dev.sluice.config.model.check.WeightReport;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolEvent;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What follows from a server's failure: for its connections, and for the other servers. */
class FailedServersTest {
  private static final String GRACEFUL = service("lost_server graceful");
  private static final String ADVISORY =
      service("").replace("TCP_CHECK {", "UDP_CHECK {\nadvisory");

  private final TestDirector director = new TestDirector();

  private static String service(String line) {
    return Blocks.service("192.0.2.10", line, ONE, TWO);
  }

  private List<CheckTarget> checks(RealKey server) {
    return director.last(DirectorEffect.RunChecks.class).targets().stream()
        .filter(target -> target.id().address().equals(server.address()))
        .toList();
  }

  /** A further failure, which changes no verdict if the server is down. */
  private void fail(RealKey server, boolean refusing) {
    var outcome = new CheckOutcome(false, null, "why", -1, -1, 0);
    long at = 60 * ClockReading.SECOND;
    for (CheckTarget t : checks(server)) {
      director.give(
          new DirectorInput.Checked(
              new CheckResult(
                  t.id(),
                  t.checker(),
                  CheckPhase.DOWN,
                  true,
                  false,
                  false,
                  null,
                  0,
                  outcome,
                  at,
                  at,
                  refusing,
                  WeightReport.NONE)));
    }
  }

  private ServiceTable.Service inPlane() {
    return director.view().activeTable().services().getFirst();
  }

  /** As "21 FAILED". */
  private List<String> servers() {
    return inPlane().reals().stream()
        .map(real -> real.key().address().getAddress()[3] + " " + real.exclusion())
        .toList();
  }

  @Test
  void aServerKeepsItsConnectionsWhileItRefusesAndNoLonger() {
    director.configure(GRACEFUL);
    fail(ONE, true);
    assertThat(servers()).containsExactly("21 FAILED", "22 NONE");
    assertThat(inPlane().features().lostServer()).isEqualTo(ServiceTable.LostServer.PLANE);
    fail(ONE, false);
    assertThat(servers()).containsExactly("22 NONE");
    fail(ONE, true);
    assertThat(servers()).containsExactly("21 FAILED", "22 NONE");
  }

  @ParameterizedTest
  @CsvSource({
    "lb_algo rr, lb_algo fo",
    "graceful, reset",
    "lost_server graceful, ''",
    "TCP_CHECK {, TCP_CHECK {;connect_port 81",
    "TCP_CHECK {, PING_CHECK {;};TCP_CHECK {"
  })
  void noOtherRefusalKeepsThem(String line, String replacement) {
    director.configure(GRACEFUL.replace(line, replacement.replace(';', '\n')));
    fail(ONE, true);
    assertThat(servers()).containsExactly("22 NONE");
  }

  @Test
  void ipvsKeepsNoFinishingServerOfAPersistentService() {
    director.opensPlane = false;
    director.configure(GRACEFUL);
    director.give(new DirectorInput.PlaneOpened(true));
    fail(ONE, true);
    assertThat(servers()).containsExactly("21 FAILED", "22 NONE");
    director.configure(service("lost_server graceful\npersistence_timeout 60"));
    assertThat(servers()).containsExactly("22 NONE");
  }

  private List<PoolEvent> events() {
    return director.all(DirectorEffect.Event.class).stream()
        .map(DirectorEffect.Event::event)
        .filter(JournalEvent.Pool.class::isInstance)
        .map(event -> ((JournalEvent.Pool) event).event())
        .toList();
  }

  @Test
  void advisoryChecksLeaveTheLastServerUntilAnotherIsBack() {
    director.configure(ADVISORY);
    director.check(false, TWO);
    assertThat(servers()).containsExactly("21 NONE");
    int before = events().size();
    director.check(false, ONE);
    fail(TWO, false);
    fail(ONE, false);
    assertThat(servers()).containsExactly("21 NONE");
    director.configure(ADVISORY.replace("lb_algo rr", "lb_algo wlc"));
    assertThat(servers()).containsExactly("21 NONE");
    assertThat(events()).as("nothing is down, and the quorum holds").hasSize(before);
    director.check(true, TWO);
    assertThat(servers()).containsExactly("22 NONE");
    assertThat(events().getLast()).isInstanceOf(PoolEvent.RealDown.class);
  }

  @Test
  void anotherCheckRemovesTheLastServer() {
    director.configure(ADVISORY.replace("UDP_CHECK", "PING_CHECK {\n}\nUDP_CHECK"));
    director.check(false, ONE, TWO);
    assertThat(servers()).isEmpty();
  }

  private List<RealKey> checkedAtOnce() {
    return director.all(DirectorEffect.Recheck.class).stream()
        .flatMap(recheck -> recheck.resumed().stream())
        .map(id -> new RealKey(id.address(), id.port()))
        .toList();
  }

  @Test
  void theLastServersCheckResultTriggersChecksOfTheOthers() {
    director.configure(service(""));
    director.check(true, ONE, TWO);
    director.check(false, ONE);
    assertThat(checkedAtOnce()).isEmpty();
    director.check(false, TWO);
    assertThat(checkedAtOnce()).containsExactly(ONE);
  }

  @Test
  void theLastServersFailedProbeTriggersChecksButTrafficAloneDoesNot() {
    director.configure(service("redispatch"));
    director.check(true, ONE, TWO);
    assertThat(inPlane().features().mayRecover()).isFalse();
    director.check(false, ONE);
    assertThat(inPlane().features().mayRecover()).isTrue();
    director.give(new DirectorInput.HandshakesFailed(WEB, TWO));
    assertThat(checkedAtOnce()).isEmpty();
    CheckTarget last = checks(TWO).getFirst();
    var failed =
        new DirectorInput.Probed(
            new ProbeReport(
                last.id(),
                last.checker(),
                ProbeReport.Kind.FAILED,
                "why",
                60 * ClockReading.SECOND,
                false));
    director.give(failed, failed);
    assertThat(checkedAtOnce()).containsExactly(ONE);
    assertThat(servers()).containsExactly("22 NONE");
    director.check(true, ONE);
    assertThat(servers()).containsExactly("21 NONE", "22 PAUSED");
  }
}
