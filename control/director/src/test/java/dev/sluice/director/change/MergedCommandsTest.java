package dev.sluice.director.change;

import static dev.sluice.api.override.ServiceChange.Operation.DRAIN;
import static dev.sluice.api.override.ServiceChange.Operation.MAINTENANCE;
import static dev.sluice.api.override.ServiceChange.Operation.REMOVE;
import static dev.sluice.api.override.ServiceChange.Operation.RESET;
import static dev.sluice.api.override.ServiceChange.Operation.SET;
import static dev.sluice.director.change.Directors.SHARES;
import static dev.sluice.director.change.Directors.drained;
import static dev.sluice.director.change.Directors.real;
import static dev.sluice.director.change.Directors.restarted;
import static dev.sluice.director.change.Directors.talk;
import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.ip;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.override.PeerResult;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.SyncSnapshot;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Orders that two directors took without knowledge of each other. */
class MergedCommandsTest {
  private static final ServiceChange FIRST = real(DRAIN, "192.0.2.21");
  private static final ServiceChange SECOND = real(DRAIN, "192.0.2.22");
  private static final RealKey THREE = new RealKey(ip("192.0.2.23"), 80);

  private final TestDirector a = new TestDirector();
  private final TestDirector b = new TestDirector("lb2", DirectorOptions.DEFAULT);

  private void apart(String services, ServiceChange earlier, ServiceChange later) {
    for (TestDirector one : List.of(a, b)) {
      one.configure(SHARES + services).hear(TestDirector.peer(SyncSnapshot.Stage.APART, null));
    }
    assertThat(a.change(earlier).refused()).isNull();
    b.pass(1_000);
    assertThat(b.change(later).refused()).isNull();
  }

  private void assertDrained(String... servers) {
    assertThat(drained(a)).containsExactly(servers).isEqualTo(drained(b));
  }

  @ParameterizedTest
  @CsvSource({"1, 1, true", "1, 1, false", "1, , true", "1, , false", ", 1, true", ", 1, false"})
  void theLaterOneIsSetAsideUntilItIsRepeated(Integer earlier, Integer later, boolean aHearsFirst) {
    apart(service(), FIRST.keeping(earlier), SECOND.keeping(later));
    talk(aHearsFirst ? a : b, aHearsFirst ? b : a);
    assertDrained("21:80");
    assertThat(restarted(b, SHARES + service()).warnings(ProblemCode.CHANGE_SET_ASIDE))
        .singleElement()
        .asString()
        .contains("192.0.2.22:80", "ann on lb2", "--keep");
    var life = ProblemLifecycle.raised(ProblemCode.CHANGE_SET_ASIDE, a.view()::problems);

    b.change(SECOND);
    talk(a, b);
    assertDrained("21:80", "22:80");
    life.assertEnded();
  }

  static List<ServiceChange> otherWaysOut() {
    return List.of(
        real(MAINTENANCE, "192.0.2.22"),
        real(REMOVE, "192.0.2.22"),
        new ServiceChange(SET, null, "192.0.2.22", 0, null, null, null),
        ServiceChange.of(DRAIN, "192.0.2.10", null));
  }

  @ParameterizedTest
  @MethodSource("otherWaysOut")
  void everyWayToTakeAServerOutCounts(ServiceChange later) {
    apart(service(), FIRST.keeping(1), later);
    talk(a, b);
    assertThat(b.view().overrides().all())
        .map(ServiceOverride::real)
        .containsExactly("192.0.2.21:80");
    var life = ProblemLifecycle.raised(ProblemCode.CHANGE_SET_ASIDE, b.view()::problems);
    b.change(ServiceChange.of(RESET, later.service(), later.real()));
    life.assertEnded();
  }

  @Test
  void aCommandIsSuspendedInAllItsServices() {
    apart(
        service() + service("192.0.2.11", "", TWO, THREE).replace(" 80 ", " 81 "),
        FIRST.keeping(1),
        SECOND.keeping(1));
    talk(a, b);
    assertDrained("21:80");
  }

  @Test
  void aServerThatWasOutBeforeThePartitionStaysOut() {
    String file = SHARES + service("192.0.2.10", "", ONE, TWO, THREE);
    talk(a.configure(file), b.configure(file));
    a.change(FIRST);
    talk(a, b);
    a.change(SECOND.keeping(1));
    b.pass(1_000);
    b.change(real(DRAIN, "192.0.2.23").keeping(1));
    b.pass(1_000);
    b.change(real(MAINTENANCE, "192.0.2.21"));
    talk(a, b);
    assertThat(a.view().overrides().all())
        .map(ServiceOverride::real)
        .containsExactlyInAnyOrder("192.0.2.21:80", "192.0.2.22:80");
  }

  @Test
  void commandsWithoutAGuaranteeAccumulate() {
    apart(service(), FIRST, SECOND);
    talk(a, b);
    assertDrained("21:80", "22:80");
  }

  @Test
  void aServerThatIsDownIsNotKept() {
    apart(service("192.0.2.10", "", ONE, TWO, THREE), FIRST.keeping(1), SECOND.keeping(1));
    a.check(false, THREE);
    talk(b, a);
    assertDrained("21:80");
  }

  @Test
  void aDirectorThatReachesNoServerSetsNothingAside() {
    apart(service("192.0.2.10", "", ONE, TWO, THREE), FIRST.keeping(1), SECOND.keeping(1));
    a.check(false, ONE, TWO, THREE);
    talk(a, b);
    assertDrained("21:80", "22:80");
  }

  @Test
  void aCommandThatStillWaitsForItsPeerFails() {
    talk(a.configure(SHARES + service()), b.configure(SHARES + service()));
    a.change(FIRST.keeping(1));
    b.pass(10);
    b.change(SECOND.keeping(1));
    talk(a, b);
    assertThat(a.last(DirectorEffect.RespondToChange.class).response().peers())
        .map(PeerResult::state)
        .containsExactly(PeerResult.State.APPLIED);
    assertThat(b.last(DirectorEffect.RespondToChange.class).response().refused())
        .contains("cancelled");
  }
}
