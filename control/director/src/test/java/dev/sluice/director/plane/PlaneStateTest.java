package dev.sluice.director.plane;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.VIP;
import static dev.sluice.director.testing.Blocks.WEB;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.key;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorEnvironment;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import dev.sluice.vrrp.machine.TrackerReading;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Loading the plane, and what the director says when it does not forward. */
class PlaneStateTest {
  private static final DirectorInput FAILED =
      new DirectorInput.PlaneFailed("the kernel is too old", false);

  private final TestDirector director = new TestDirector();

  private VrrpTakeoverHolds holds() {
    return director.last(DirectorEffect.SetVrrpHolds.class).holds();
  }

  @Test
  void aFailedPlaneIsTriedAgainEvery15SecondsAndReportedOnce() {
    director.opensPlane = false;
    director.configure(instance(100) + service());
    assertThat(holds().plane()).isInstanceOf(TrackerReading.Pending.class);
    director.pass(60_000);
    assertThat(director.all(DirectorEffect.OpenPlane.class)).as("while it loads").hasSize(1);

    for (int attempts = 1; attempts <= 2; attempts++) {
      director.give(FAILED);
      director.pass(14_999);
      assertThat(director.all(DirectorEffect.OpenPlane.class)).hasSize(attempts);
      director.pass(1);
      assertThat(director.all(DirectorEffect.OpenPlane.class)).hasSize(attempts + 1);
      assertThat(holds().plane()).as("nobody waits again").isInstanceOf(TrackerReading.Down.class);
    }
    assertThat(director.all(DirectorEffect.Event.class))
        .filteredOn(e -> e.event() instanceof JournalEvent.PlaneFailed)
        .hasSize(1);

    director.give(new DirectorInput.PlaneOpened(false));
    assertThat(holds().plane()).isInstanceOf(TrackerReading.Up.class);
    assertThat(holds().unforwardedAddresses()).isEmpty();
    assertThat(director.view().notForwardingReason()).isNull();
  }

  @Test
  void aSlowRefusalOfTheTableLeavesTheDirectorTimeForCommands() {
    director.tableRefusal = "the verifier refused a program";
    director.tableTime = Duration.ofSeconds(2);
    director.configure(instance(100) + service());
    director.forget();
    director.pass(80_000);
    assertThat(director.all(DirectorEffect.ApplyTable.class)).hasSizeBetween(8, 10);
  }

  /** 'status' would complain of it for ever. */
  @Test
  void aMissingPlaneIsNoFaultOnceNobodyNeedsIt() {
    director.opensPlane = false;
    director.configure(service()).give(FAILED, FAILED);
    assertThat(director.view().planeFault()).isEqualTo("the kernel is too old");

    director.forget();
    director.configure(instance(100)).pass(60_000);
    assertThat(director.view().planeFault()).isEmpty();
    assertThat(director.all(DirectorEffect.OpenPlane.class)).isEmpty();
  }

  @Test
  void thePlaneOfAKilledDaemonIsTakenOverEvenWithoutServices() {
    director.opensPlane = false;
    director.environment =
        new DirectorEnvironment(
            "lb1", new DirectorEnvironment.Predecessor(true, true, false), true, Map.of());
    director.configure(instance(100));
    assertThat(director.all(DirectorEffect.OpenPlane.class)).hasSize(1);

    director.give(new DirectorInput.PlaneFailed("no memory", true));
    assertThat(holds().plane()).isInstanceOf(TrackerReading.LeftBehind.class);
  }

  @Test
  void withoutAnyPlaneNeitherVrrpNorHealthIsHeld() {
    var none =
        new TestDirector("lb1", new DirectorOptions(true, true, DirectorOptions.PlanePolicy.NEVER));
    none.configure(instance(100) + service());
    assertThat(none.all(DirectorEffect.OpenPlane.class)).isEmpty();
    assertThat(none.last(DirectorEffect.SetVrrpHolds.class).holds().unforwardedAddresses())
        .isEmpty();
    assertThat(none.view().pools())
        .singleElement()
        .satisfies(pool -> assertThat(none.view().unforwardedReason(pool.key())).isNull());
  }

  @Test
  void aPlaneOnNoInterfaceHasItsReasonInOneWarning() {
    director.interfaces = List.of(TestDirector.attached("lo"), TestDirector.refused("eth0"));
    director.configure(instance(100) + service()).pass(3_600_000);

    assertThat(holds().unforwardedAddresses()).as("it does not expire").containsOnlyKeys(VIP);
    assertThat(director.view().notForwardingReason())
        .contains("eth0: another program has the hook");
    assertThat(director.view().problems())
        .extracting(Problem::summary)
        .containsExactly(
            "plane: " + director.view().notForwardingReason(),
            "web cannot forward 192.0.2.10, and so does not preempt a running master: see the warning about the forwarding plane");

    director.interfaces = List.of(TestDirector.attached("eth0"));
    director.pass(1_000);
    assertThat(holds().unforwardedAddresses()).isEmpty();
    assertThat(director.warnings()).isEmpty();
  }

  @Test
  void onlyTheAddressesOfARefusedInterfaceAreAffected() {
    director.interfaces = List.of(TestDirector.refused("eth0"), TestDirector.attached("eth1"));
    director.configure(
        instance(100)
            + service()
            + instance("mail", 52, "", "192.0.2.11 dev eth1")
            + service("192.0.2.11", "", ONE));

    String reason = "the forwarding plane is not attached to eth0: another program has the hook";
    assertThat(holds().unforwardedAddresses()).containsOnlyKeys(VIP);
    assertThat(director.view().unforwardedReason(WEB)).isEqualTo(reason);
    assertThat(director.view().unforwardedReason(key("192.0.2.11"))).isNull();
    assertThat(director.view().notForwardingReason()).isNull();
    assertThat(director.view().problems())
        .map(Problem::summary)
        .singleElement()
        .asString()
        .endsWith(reason);
  }

  @Test
  void aRefusedTableIsAppliedAgainEachSecond() {
    director.tableRefusal = "no memory";
    director.configure(instance(100) + service());
    assertThat(holds().unforwardedAddresses()).containsOnlyKeys(VIP);

    director.tableRefusal = "";
    director.pass(1_000);
    assertThat(holds().unforwardedAddresses()).isEmpty();
    assertThat(director.view().planeFault()).isEmpty();
  }
}
