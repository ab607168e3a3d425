package dev.sluice.diagnose.watch;

import static dev.sluice.api.testing.ProblemLifecycle.raised;
import static dev.sluice.director.testing.Blocks.VIP;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.ip;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.linux.netlink.TcpSocketDiag.Listener;
import dev.sluice.vrrp.VrrpState;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StrictModeWatchTest {
  private static final String STRICT = instance("web", 51, "strict_mode", "192.0.2.10");

  private final TestDirector director = new TestDirector();
  private final List<Listener> listeners =
      new ArrayList<>(List.of(new Listener(ip("0.0.0.0"), false, 1, 0)));
  private boolean ipvs;

  private List<Problem> problems() {
    var watch = new StrictModeWatch(_ -> listeners);
    watch.tick(director.view(), () -> ipvs);
    return watch.problems();
  }

  @Test
  void aServiceIsOnlyAffectedWithIpvsAndOnTheMaster() {
    director.addresses = new HostAddresses(Set.of(VIP), Set.of(VIP), Set.of());
    director.configure(STRICT + service());
    director.become(VrrpState.MASTER);
    assertThat(problems()).isEmpty();
    ipvs = true;
    var life = raised(ProblemCode.STRICT_MODE_DROPS, this::problems);
    assertThat(life.problem().summary()).contains("vrrp_strict", "192.0.2.10");
    director.become(VrrpState.BACKUP);
    life.assertEnded();
  }

  @Test
  void aGatewayHasNoProblemUnlessAProgramListensOnTheVip() {
    director.configure(STRICT);
    director.become(VrrpState.MASTER);
    assertThat(problems()).isEmpty();
    listeners.add(new Listener(VIP, false, 2, 0));
    assertThat(problems()).extracting(Problem::severity).containsExactly(Severity.WARNING);
  }
}
