package dev.sluice.daemon.plane;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.daemon.plane.PlaneDecision.Kind;
import dev.sluice.daemon.plane.PlaneDecision.Machine;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PlaneDecisionTest {
  private static final String FORBIDDEN = "the daemon may not load BPF programs";
  private static final String FULL_NAT = "virtual_server web has lb_kind FNAT";
  private static final PlaneDecision FALLBACK = new PlaneDecision(Kind.IPVS, PlaneDecision.REFUSED);

  private static PlaneDecision auto(Machine machine) {
    return PlaneDecision.of(PlaneWish.AUTO, "lvs_plane", machine);
  }

  private static boolean untried() {
    return fail("the programs are loaded without need");
  }

  private static Optional<String> unasked() {
    return fail("the machine is asked without need");
  }

  private static Machine refusing(@Nullable Kind last) {
    return new Machine(last, () -> false, Optional::empty, () -> true, Optional::empty);
  }

  private static Machine forbidding(@Nullable Kind last, boolean xdpForwards, boolean ipvs) {
    return new Machine(
        last,
        () -> xdpForwards,
        () -> Optional.of(FORBIDDEN),
        PlaneDecisionTest::untried,
        () -> ipvs ? Optional.empty() : Optional.of("no ip_vs"));
  }

  @Test
  void whereBpfWorksNoModuleIsLoadedAndNoProgramTwice() {
    var machine =
        new Machine(
            null,
            () -> false,
            Optional::empty,
            PlaneDecisionTest::untried,
            PlaneDecisionTest::unasked);
    assertThat(auto(machine).kind()).isEqualTo(Kind.XDP);
  }

  @Test
  void withoutBpfItIsIpvsForThatReason() {
    assertThat(auto(forbidding(null, false, true)))
        .isEqualTo(new PlaneDecision(Kind.IPVS, FORBIDDEN));
  }

  @Test
  void aRefusedFirstPlaneGivesIpvsIfThatServesTheFile() {
    assertThat(PlaneDecision.afterRefusal(null, refusing(null))).isEqualTo(FALLBACK);
    assertThat(PlaneDecision.afterRefusal(FULL_NAT, refusing(null)))
        .isEqualTo(new PlaneDecision(Kind.XDP, FULL_NAT));
  }

  @Test
  void aDirectorThatHadIpvsKeepsItUntilTheKernelTakesThePrograms() {
    assertThat(auto(refusing(Kind.IPVS))).isEqualTo(FALLBACK);
    assertThat(PlaneDecision.afterRefusal(FULL_NAT, refusing(Kind.IPVS))).isEqualTo(FALLBACK);
    var newer = new Machine(Kind.IPVS, () -> false, Optional::empty, () -> false, Optional::empty);
    assertThat(auto(newer).kind()).isEqualTo(Kind.XDP);
  }

  @Test
  void aDirectorThatHadEbpfDoesNotFallBack() {
    assertThat(PlaneDecision.afterRefusal(null, refusing(Kind.XDP)).kind()).isEqualTo(Kind.XDP);
    assertThat(auto(forbidding(Kind.XDP, false, true)).kind()).isEqualTo(Kind.XDP);
  }

  @Test
  void programsThatStillForwardAreNotGivenUp() {
    assertThat(auto(forbidding(null, true, true)).kind()).isEqualTo(Kind.XDP);
  }

  @Test
  void withNeitherTheLoadSaysWhatIsMissing() {
    assertThat(auto(forbidding(null, false, false)).kind()).isEqualTo(Kind.XDP);
  }

  @Test
  void aNamedPlaneIsNeverExchanged() {
    var machine =
        new Machine(
            Kind.IPVS,
            () -> true,
            PlaneDecisionTest::unasked,
            PlaneDecisionTest::untried,
            PlaneDecisionTest::unasked);
    assertThat(PlaneDecision.of(PlaneWish.XDP, "--plane", machine))
        .isEqualTo(new PlaneDecision(Kind.XDP, "--plane requests it"));
    assertThat(PlaneDecision.of(PlaneWish.IPVS, "lvs_plane", machine).kind()).isEqualTo(Kind.IPVS);
  }
}
