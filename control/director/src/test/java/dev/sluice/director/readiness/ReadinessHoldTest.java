package dev.sluice.director.readiness;

import static dev.sluice.director.testing.Blocks.ANNOUNCE_BLOCK;
import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.SYNC;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.VIP;
import static dev.sluice.director.testing.Blocks.WEB;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.service;
import static dev.sluice.director.testing.Blocks.site;
import static dev.sluice.director.testing.TestDirector.peer;
import static dev.sluice.sync.SyncSnapshot.Stage.APART;
import static dev.sluice.sync.SyncSnapshot.Stage.IN_STEP;
import static dev.sluice.sync.SyncSnapshot.Stage.SNAPSHOT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.RouteClass;
import dev.sluice.director.DirectorView;
import dev.sluice.director.port.DirectorDrainState;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HostFault;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import dev.sluice.vrrp.machine.TrackerReading;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The table of holds says what the director does: each row is brought about, and compared. */
class ReadinessHoldTest {
  private static final String FILE = SYNC + site("north", "quorum 2") + service();

  /** A director that has only this hold, as far as it can be had alone. */
  private static TestDirector under(@Nullable ReadinessHold hold, String blocks) {
    var director = new TestDirector();
    director.opensPlane = hold != ReadinessHold.PLANE;
    director.tableRefusal = hold == ReadinessHold.TABLE ? "no memory" : "";
    director.peers = List.of(peer(hold == ReadinessHold.SITE_ORDERS ? SNAPSHOT : IN_STEP, null));
    if (hold == ReadinessHold.DRAIN) {
      director.give(
          new DirectorInput.Restored(
              DirectorDrainState.NONE.withRoutesSince(TestDirector.START), SiteDrainCommands.NONE));
    }
    director.configure(
        hold == ReadinessHold.CHANGES
            ? FILE.replace("key /k", "key /k\nshare_changes") + blocks
            : FILE + blocks);
    switch (hold) {
      case CONNECTIONS -> director.hear(peer(SNAPSHOT, null));
      // The peer that gives the connections does not share changes, and the other one is away.
      case CHANGES -> director.hear(peer(IN_STEP, null), peer(APART, null));
      case RECHECK -> {
        director.hear(peer(APART, null));
        director.hear(peer(IN_STEP, null));
      }
      case MACHINE ->
          director.give(
              new DirectorInput.HostFaults(
                  Map.of(WEB, new HostFault(HostFault.Kind.SETTING, Diagnosis.of("off")))));
      case QUORUM -> director.check(false, ONE, TWO);
      case SITE_QUORUM -> director.check(false, TWO);
      case null, default -> {}
    }
    if (hold != ReadinessHold.FIRST_CHECK && hold != ReadinessHold.QUORUM) {
      director.check(true, ONE);
    }
    return director;
  }

  private static boolean isHeldBack(@Nullable ReadinessHold hold, GatedAction purpose) {
    TestDirector director =
        under(hold, purpose == GatedAction.ANNOUNCE ? ANNOUNCE_BLOCK : instance(100));
    DirectorView view = director.view();
    return switch (purpose) {
      case PREEMPT -> {
        VrrpTakeoverHolds holds = director.last(DirectorEffect.SetVrrpHolds.class).holds();
        yield !(holds.plane() instanceof TrackerReading.Up)
            || holds.unforwardedAddresses().containsKey(VIP)
            || holds.connectionsWait().isPositive();
      }
      case ANNOUNCE ->
          director.last(DirectorEffect.AnnounceRoutes.class).classes().get(VIP) != RouteClass.UP;
      case HEALTH -> view.healthHold(WEB) != null;
      case SITE_HEALTH -> !Objects.requireNonNull(view.site()).addresses().getFirst().healthy();
      case READY -> !view.isReady();
    };
  }

  @ParameterizedTest
  @EnumSource
  void withoutAHoldNothingIsHeldBack(GatedAction purpose) {
    assertThat(isHeldBack(null, purpose)).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void aHoldHoldsBackWhatItsRowSays(ReadinessHold hold) {
    // The peers' orders are only missed while their connections are, too.
    ReadinessHold also = hold == ReadinessHold.SITE_ORDERS ? ReadinessHold.CONNECTIONS : hold;
    assertThat(Arrays.stream(GatedAction.values()).filter(purpose -> isHeldBack(hold, purpose)))
        .containsExactlyElementsOf(
            Arrays.stream(GatedAction.values())
                .filter(p -> hold.blocks(p) || also.blocks(p))
                .toList());

    DirectorView view = under(hold, instance(100)).view();
    for (GatedAction purpose : GatedAction.values()) {
      assertThat(view.holds(VIP, purpose).stream().anyMatch(held -> held.hold() == hold))
          .as("the view, for %s", purpose)
          .isEqualTo(hold.blocks(purpose));
    }
  }
}
