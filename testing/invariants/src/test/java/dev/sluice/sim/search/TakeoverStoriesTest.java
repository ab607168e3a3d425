package dev.sluice.sim.search;

import static dev.sluice.sim.story.Layout.Option.CONNECTION_SYNC;
import static dev.sluice.sim.story.Layout.Option.NO_RECORDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.AnnounceEvent;
import dev.sluice.announce.RouteClass;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Effect;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.invariant.Excuse;
import dev.sluice.sim.invariant.Findings;
import dev.sluice.sim.invariant.Invariant;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.search.Simulator.Detail;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Loss;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A takeover costs no connection, however young it is. Not even an excuse counts. */
class TakeoverStoriesTest {
  private static final int FROM = 20;

  private static Layout pair(Option... more) {
    return new Layout(Layout.Kind.VRRP, 2, EnumSet.of(CONNECTION_SYNC, more));
  }

  private static Story story(long seed, Layout layout, Kind fault) {
    return Story.of(seed, layout, Fault.of(fault, 0, FROM, FROM + 8));
  }

  /** Those of all seeds, from the fault on; the invariants have to hold. */
  private static List<String> losses(Layout layout, Kind fault, Predicate<Loss> which) {
    List<String> found = new ArrayList<>();
    var simulator =
        new Simulator(world ->
            world.watch(
                new Watcher() {
                  @Override
                  public void lost(Loss loss) {
                    if (world.now() >= FROM * Time.SECOND && which.test(loss)) {
                      found.add(
                          "seed %d, %s: %s"
                              .formatted(world.story().seed(), Time.text(world.now()), loss));
                    }
                  }
                }));
    var _ = Stories.assertHolds(simulator, story(1, layout, fault));
    return found;
  }

  private static void assertJudgeObjects(Layout layout, Kind fault, Consumer<World> sabotage) {
    var simulator = new Simulator(sabotage);
    assertThat(
            LongStream.rangeClosed(1, 50)
                .mapToObj(seed -> simulator.play(story(seed, layout, fault), Detail.NOTHING))
                .anyMatch(result -> result.violates(Invariant.CLIENTS)))
        .isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "KILL, UNICAST",
    "KILL, NAT",
    "FREEZE, PERSISTENCE",
    "FREEZE, FULL_NAT",
    "POWER_CUT, FAST_FAILOVER",
    "POWER_CUT, NAT"
  })
  void recordsKeepTheYoungestConnections(Kind fault, Option option) {
    assertThat(losses(pair(option), fault, loss -> loss.fatal() && !loss.connection().isNew()))
        .isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"KILL", "FREEZE", "POWER_CUT"})
  void withoutRecordsTheyBreakWithAnExcuse(Kind fault) {
    Findings findings = Stories.assertHolds(story(1, pair(NO_RECORDS), fault));

    assertThat(findings.count(Excuse.TOO_YOUNG) + findings.count(Excuse.SYNC_INTERRUPTED))
        .isPositive();
  }

  /** With seeds 25 and 38, a scan of the handover overtakes the last connection's record. */
  @Test
  void aMasterThatFailsDuringAResetHoldStallsNoClientWithNat() {
    var _ =
        Stories.assertHolds(
            Story.of(
                20,
                pair(Option.NAT, Option.FAST_ADVERTS),
                Fault.of(Kind.SWITCHOVER, 0, FROM, Double.POSITIVE_INFINITY),
                Fault.of(Kind.POWER_CUT, 1, FROM + 1, FROM + 15)));
  }

  @Test
  void aPlaneThatResetsAtOnceBreaksConnectionsWhoseRecordsAreUnderWay() {
    assertJudgeObjects(pair(), Kind.KILL, inPlanes(plane -> plane.waitBeforeResets(false)));
  }

  @ParameterizedTest
  @EnumSource(names = {"KILL", "FREEZE", "POWER_CUT"})
  void aPlaneThatForgetsItsRecipientsHasNoExcuse(Kind fault) {
    assertJudgeObjects(pair(), fault, inPlanes(plane -> plane.record(true, List.of())));
  }

  private static Consumer<World> inPlanes(Consumer<MemoryPlane> sabotage) {
    return world ->
        world.watch(
            new Watcher() {
              @Override
              public void settled(Machine machine) {
                if (machine.plane() != null) {
                  sabotage.accept(machine.plane());
                }
              }
            });
  }

  @ParameterizedTest
  @EnumSource(names = {"UNICAST", "NAT", "FULL_NAT", "CROSSED", "VIRTUAL_MAC"})
  void aStopNeedsNoRecordAndLeavesNoGap(Option option) {
    Predicate<Loss> noticed = loss -> loss.fatal() || isInGap(loss);

    assertThat(losses(pair(NO_RECORDS, option), Kind.STOP, noticed)).isEmpty();
  }

  /** Sent to the director that has stopped; its return is an ordinary preemption. */
  private static boolean isInGap(Loss loss) {
    Machine at = loss.at();
    return loss.cause() == Loss.Cause.NO_DIRECTOR && (at == null || at.index() == 0);
  }

  @Test
  void aDirectorThatAnnouncesSendsItsClientsAwayBeforeItStops() {
    Layout three = Layout.of(Layout.Kind.ANNOUNCE, 3, CONNECTION_SYNC, NO_RECORDS);

    assertThat(losses(three, Kind.STOP, Loss::fatal)).isEmpty();
  }

  @Test
  void theLogNamesTheStopAsTheCauseOfThatDrain() {
    List<String> changes = new ArrayList<>();
    var log =
        new Watcher() {
          @Override
          public void effect(Machine machine, Effect effect) {
            if (effect instanceof Effect.Event(JournalEvent.Announce(AnnounceEvent.Changed c))) {
              changes.add(c.from() + " -> " + c.to() + ": " + c.cause());
            }
          }
        };
    Story story = story(1, Layout.of(Layout.Kind.ANNOUNCE, 2, CONNECTION_SYNC), Kind.STOP);

    var _ = new Simulator(world -> world.watch(log)).play(story, Detail.NOTHING);

    assertThat(changes)
        .contains(RouteClass.UP + " -> " + RouteClass.DRAIN + ": the daemon is stopping");
  }

  @ParameterizedTest
  @EnumSource(names = {"RELOAD", "DISK_FULL", "CLOCK_STEP"})
  void anUnrelatedEventGivesAStopNoWindow(Kind event) {
    Fault[] faults = {Fault.of(event, 1, 10, 15), Fault.of(Kind.STOP, 0, FROM, FROM + 8)};
    var abrupt = new Simulator(world -> world.machines().forEach(Machine::skipHandovers));

    var _ = Stories.assertHolds(Story.of(1, pair(NO_RECORDS), faults));
    assertThat(
            LongStream.rangeClosed(1, 50)
                .mapToObj(seed -> Story.of(seed, pair(NO_RECORDS), faults))
                .anyMatch(story -> abrupt.play(story, Detail.NOTHING).violates(Invariant.CLIENTS)))
        .isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"VRRP", "ANNOUNCE"})
  void aStopThatIsNoHandoverHasNoExcuse(Layout.Kind kind) {
    assertJudgeObjects(
        Layout.of(kind, 2, CONNECTION_SYNC, NO_RECORDS),
        Kind.STOP,
        world -> world.machines().forEach(Machine::skipHandovers));
  }
}
