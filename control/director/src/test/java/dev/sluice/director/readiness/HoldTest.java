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
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.MachineFault;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.SiteOrders;
import dev.sluice.vrrp.VrrpHolds;
import dev.sluice.vrrp.machine.TrackerReading;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The table of holds says what the director does: each row is brought about, and compared. */
class HoldTest {
  private static final String FILE = SYNC + site("north", "quorum 2") + service();

  /** A director that has only this hold, as far as it can be had alone. */
  private static TestDirector under(@Nullable Hold hold, String blocks) {
    var director = new TestDirector();
    director.opensPlane = hold != Hold.PLANE;
    director.tableRefusal = hold == Hold.TABLE ? "no memory" : "";
    director.peers = List.of(peer(hold == Hold.SITE_ORDERS ? SNAPSHOT : IN_STEP, null));
    if (hold == Hold.DRAIN) {
      director.give(new Input.Restored(TestDirector.START, SiteOrders.NONE, Map.of()));
    }
    director.configure(
        hold == Hold.CHANGES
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
              new Input.Obstacles(
                  Map.of(WEB, new MachineFault(MachineFault.Kind.SETTING, Diagnosis.of("off")))));
      case QUORUM -> director.check(false, ONE, TWO);
      case SITE_QUORUM -> director.check(false, TWO);
      case null, default -> {}
    }
    if (hold != Hold.FIRST_CHECK && hold != Hold.QUORUM) {
      director.check(true, ONE);
    }
    return director;
  }

  private static boolean isHeldBack(@Nullable Hold hold, Purpose purpose) {
    TestDirector director =
        under(hold, purpose == Purpose.ANNOUNCE ? ANNOUNCE_BLOCK : instance(100));
    DirectorView view = director.view();
    return switch (purpose) {
      case PREEMPT -> {
        VrrpHolds holds = director.last(Effect.HoldVrrp.class).holds();
        yield !(holds.plane() instanceof TrackerReading.Up)
            || holds.unforwarded().containsKey(VIP)
            || holds.connectionsWait().isPositive();
      }
      case ANNOUNCE ->
          director.last(Effect.AnnounceRoutes.class).classes().get(VIP) != RouteClass.UP;
      case HEALTH -> view.healthHold(WEB) != null;
      case SITE_HEALTH -> !Objects.requireNonNull(view.site()).addresses().getFirst().healthy();
      case READY -> !view.isReady();
    };
  }

  @ParameterizedTest
  @EnumSource
  void withoutAHoldNothingIsHeldBack(Purpose purpose) {
    assertThat(isHeldBack(null, purpose)).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void aHoldHoldsBackWhatItsRowSays(Hold hold) {
    // The peers' orders are only missed while their connections are, too.
    Hold also = hold == Hold.SITE_ORDERS ? Hold.CONNECTIONS : hold;
    assertThat(Arrays.stream(Purpose.values()).filter(purpose -> isHeldBack(hold, purpose)))
        .containsExactlyElementsOf(
            Arrays.stream(Purpose.values()).filter(p -> hold.counts(p) || also.counts(p)).toList());

    DirectorView view = under(hold, instance(100)).view();
    for (Purpose purpose : Purpose.values()) {
      assertThat(view.holds(VIP, purpose).stream().anyMatch(held -> held.hold() == hold))
          .as("the view, for %s", purpose)
          .isEqualTo(hold.counts(purpose));
    }
  }
}
