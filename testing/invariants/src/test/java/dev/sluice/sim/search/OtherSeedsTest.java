package dev.sluice.sim.search;

import dev.sluice.sim.preview.NamedFault;
import dev.sluice.sim.story.Fault;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/**
 * The scripted stories, with the seeds that their own classes leave out. An empty override takes
 * out a test that has only one seed.
 */
@Tag("rest")
class OtherSeedsTest {
  @BeforeAll
  static void begin() {
    Stories.playOtherSeeds(true);
  }

  @AfterAll
  static void end() {
    Stories.playOtherSeeds(false);
  }

  @Nested
  class Coincidences extends CoincidenceStoriesTest {
    @Override
    void theLoserOfASplitDrawsNoClientsWhenItReachesABackupFirst() {}
  }

  @Nested
  class Drains extends DrainStoriesTest {}

  @Nested
  class Examples extends SimulateExamplesTest {
    @Override
    void announcedAddressesAndSites(NamedFault.Kind kind, String who) {}
  }

  @Nested
  class Kubernetes extends KubernetesStoriesTest {
    @Override
    void theNextNameAllocatesUntilTheFirstIsBack(Fault.Kind fault) {}

    @Override
    void anOutageOfTheApiServerMovesNothing() {}
  }

  @Nested
  class Pairs extends PairStoriesTest {
    @Override
    void aMasterWhoseWayToTheServersFlapsGivesWayOnceWithItsGroup() {}
  }

  @Nested
  class Redispatches extends RedispatchStoriesTest {}

  @Nested
  class Regressions extends RegressionStoriesTest {
    @Override
    void aSiteThatLacksAServiceIsNotUndrained() {}

    @Override
    void aMasterThatYieldsDoesNotCallItsBusyServerDrained() {}

    @Override
    void aDirectorThatIsElectedDuringItsDrainTestsItsSuccessor() {}

    @Override
    void aMasterGivesWayToTwoBackupsWithoutAPause() {}
  }

  @Nested
  class Returns extends ReturnStoriesTest {}

  @Nested
  class SharedChanges extends SharedChangeStoriesTest {
    @Override
    void aChangeThatStaysOnOneDirectorViolatesTheInvariant() {}
  }

  @Nested
  class Successors extends SuccessorStoriesTest {}

  @Nested
  class SuspendedChecks extends SuspendedChecksTest {}
}
