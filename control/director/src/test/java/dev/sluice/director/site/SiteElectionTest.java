package dev.sluice.director.site;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.SamplePeers;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Two sites of a cluster with the same virtual router ID and address. */
class SiteElectionTest {
  private static final String FILE =
      """
      cluster {
        director n1 10.1.0.11 site north
        director n2 10.1.0.12 site north
        director s1 10.2.0.11 site south
      }
      """
          + Blocks.instance(100);

  private final TestDirector n1 = director("n1", VrrpState.MASTER);
  private final TestDirector n2 = director("n2", VrrpState.BACKUP);
  private final TestDirector s1 = director("s1", VrrpState.MASTER);

  private static TestDirector director(String name, VrrpState state) {
    Configuration file =
        ConfigLoader.parse("test.conf", FILE, ConfigEnvironment.ofDirector(name)).configuration();
    var director = new TestDirector();
    director.give(
        new DirectorInput.Configured(
            file, ServicePlan.of(file, true, true), Map.of(), director.environment));
    director.become(state);
    return director;
  }

  private static Peer at(String address, TestDirector director) {
    Peer like = TestDirector.peer(Stage.IN_STEP, director.told());
    return SamplePeers.peer(
        Blocks.ip(address), true, like.inbound(), like.outbound(), 0, 0, like.summary());
  }

  private void hear() {
    n1.hear(at("10.1.0.12", n2), at("10.2.0.11", s1));
  }

  private static void drain(TestDirector director) {
    var _ =
        director.order(
            new HandoverCommand.DrainDirector(new DirectorOrder(false, true, false, false)));
    director.pass(20_000);
  }

  @Test
  void theMasterOfAnotherSiteIsNoSecondMaster() {
    hear();
    var answer =
        n1.order(
            new HandoverCommand.Switchover(new SwitchoverOrder("web", null, false, false), true));
    n1.pass(4_000);
    SwitchoverAnswer said =
        ((HandoverCommand.Switched) Objects.requireNonNull(answer.get())).response();
    assertThat(said.result()).as(said.reason()).isEqualTo(MoveResult.POSSIBLE);
  }

  @Test
  void aSwitchoverInAnotherSiteDoesNotExplainAFailoverHere() {
    for (TestDirector master : List.of(n1, s1)) {
      var _ =
          master.order(
              new HandoverCommand.Switchover(new SwitchoverOrder("web", null, false, true), false));
      assertThat(master.told().handover()).isNotNull();
    }
    n2.hear(at("10.2.0.11", s1));
    assertThat(n2.last(DirectorEffect.SetVrrpHolds.class).holds().move()).isNull();
    n2.hear(at("10.2.0.11", s1), at("10.1.0.11", n1));
    assertThat(n2.last(DirectorEffect.SetVrrpHolds.class).holds().move()).isNotNull();
  }

  @Test
  void anotherSiteDoesNotStandInForDrainedDirectors() {
    n1.become(VrrpState.BACKUP);
    drain(n1);
    hear();
    assertThat(n1.warnings(ProblemCode.ALL_DIRECTORS_DRAINED)).isEmpty();
    drain(n2);
    hear();
    assertThat(n1.warnings(ProblemCode.ALL_DIRECTORS_DRAINED))
        .singleElement()
        .asString()
        .contains("every director of site north is drained");
  }
}
