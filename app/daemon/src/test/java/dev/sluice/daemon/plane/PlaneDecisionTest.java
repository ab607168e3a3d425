package dev.sluice.daemon.plane;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.daemon.plane.PlaneDecision.Kind;
import dev.sluice.daemon.plane.PlaneDecision.Machine;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PlaneDecisionTest {
  private static final String OLD = "this kernel's BPF is too old";

  private static PlaneDecision auto(Machine machine) {
    return PlaneDecision.of(PlaneWish.AUTO, "lvs_plane", machine);
  }

  private static Optional<String> unasked() {
    return fail("the machine is asked without need");
  }

  @Test
  void whereBpfWorksNoModuleIsLoaded() {
    assertThat(auto(new Machine(() -> false, Optional::empty, PlaneDecisionTest::unasked)).kind())
        .isEqualTo(Kind.XDP);
  }

  @Test
  void withoutBpfItIsIpvsForThatReason() {
    assertThat(auto(new Machine(() -> false, () -> Optional.of(OLD), Optional::empty)))
        .isEqualTo(new PlaneDecision(Kind.IPVS, OLD));
  }

  @Test
  void programsThatStillForwardAreNotGivenUp() {
    assertThat(auto(new Machine(() -> true, () -> Optional.of(OLD), Optional::empty)).kind())
        .isEqualTo(Kind.XDP);
  }

  @Test
  void withNeitherTheLoadSaysWhatIsMissing() {
    var machine = new Machine(() -> false, () -> Optional.of(OLD), () -> Optional.of("no ip_vs"));
    assertThat(auto(machine).kind()).isEqualTo(Kind.XDP);
  }

  @Test
  void aNamedPlaneIsNeverExchanged() {
    var machine = new Machine(() -> true, PlaneDecisionTest::unasked, PlaneDecisionTest::unasked);
    assertThat(PlaneDecision.of(PlaneWish.XDP, "--plane", machine))
        .isEqualTo(new PlaneDecision(Kind.XDP, "--plane requests it"));
    assertThat(PlaneDecision.of(PlaneWish.IPVS, "lvs_plane", machine).kind()).isEqualTo(Kind.IPVS);
  }
}
