package dev.sluice.director.drift;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.sync.PeerReport;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Two directors, without services, compare the files that their configurations name. */
class FileDriftDetectorTest {
  private final TestPair pair = new TestPair(Blocks.instance(150), Blocks.instance(100));

  private static void give(TestDirector to, String name, long digest, boolean individual) {
    to.give(
        new DirectorInput.LocalFiles(
            List.of(new DirectorInput.LocalFiles.File(name, name.hashCode(), digest, individual))));
  }

  private static List<Problem> problems(TestDirector of) {
    return of.view().problems().stream().filter(p -> p.is(ProblemCode.PEER_FILES_DIFFER)).toList();
  }

  @Test
  void aDifferenceIsAProblemOnBothOnceItLasts() {
    give(pair.a, "/check", 1, false);
    give(pair.b, "/check", 2, false);
    pair.pass(9_000);
    assertThat(problems(pair.a)).isEmpty();
    pair.pass(4_000);
    assertThat(problems(pair.b)).hasSize(1);
    var life = ProblemLifecycle.raised(ProblemCode.PEER_FILES_DIFFER, pair.a.view()::problems);
    assertThat(life.problem().summary()).contains("/check differs", "lb2");
    assertThat(life.problem().severity()).isEqualTo(Severity.WARNING);

    give(pair.b, "/check", 1, false);
    pair.pass(2_500);
    life.assertEnded();
  }

  @Test
  void aCredentialMayBeADirectorsOwnButNotMissing() {
    give(pair.a, "/token", 1, true);
    give(pair.b, "/token", 2, true);
    pair.pass(13_000);
    assertThat(problems(pair.a).getFirst().severity()).isEqualTo(Severity.NOTICE);

    give(pair.b, "/token", PeerReport.MISSING_FILE, true);
    pair.pass(2_500);
    assertThat(problems(pair.a).getFirst().severity()).isEqualTo(Severity.WARNING);
    assertThat(problems(pair.a).getFirst().summary()).contains("is missing on", "lb2");
    assertThat(problems(pair.b).getFirst().summary()).contains("is missing on this director");
  }

  @Test
  void filesThatOnlyOneNamesAreNotCompared() {
    give(pair.a, "/lb1.pem", 1, false);
    give(pair.b, "/lb2.pem", 2, false);
    pair.pass(13_000);
    assertThat(problems(pair.a)).isEmpty();
  }
}
