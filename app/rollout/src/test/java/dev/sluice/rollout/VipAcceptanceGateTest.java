package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.Inspection.VipUse;
import dev.sluice.api.rollout.Step.Verdict;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.rollout.VipProbe.Result;
import dev.sluice.api.status.StatusReport.Real;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VipAcceptanceGateTest {
  private static final String OLD = "192.0.2.21";
  private static final String NEW = "192.0.2.23";
  private static final String WEB = "192.0.2.10:80/tcp";

  private final List<String> probed = new ArrayList<>();
  private DirectorHealth health = TrialHealthGateTest.health("up", 1);

  private static VipUse use(List<String> servers, boolean discovers, String obstacle) {
    return new VipUse(
        WEB, WEB, "192.0.2.10", 80, servers, discovers, List.of(OLD), obstacle, null, null);
  }

  private List<Verdict> run(VipUse use, Function<String, Result> network) {
    var gate =
        new VipAcceptanceGate(
            List.of(use),
            new HealthBaseline(health, List.of()),
            probes -> {
              probes.forEach(probe -> probed.add(probe.server()));
              return probes.stream().map(VipProbe::server).map(network).toList();
            });
    for (int poll = 0; poll < 5; poll++) {
      var _ = gate.poll(health);
    }
    return gate.poll(health);
  }

  @ParameterizedTest
  @CsvSource({
    "SILENT, ACCEPTED, FAILED, realserver script 192.0.2.10 | ssh 192.0.2.23 sh",
    "REFUSED, ACCEPTED, FAILED, listen on all addresses",
    "ROUTED, ACCEPTED, FAILED, behind a router",
    "SILENT, NOT_SENT, FAILED, lacks the VIP",
    "SILENT, SILENT, PASSED, not verified",
    "NOT_SENT, ACCEPTED, PASSED, not verified"
  })
  void aFailedProbeCountsIfItWorksAtAll(
      Result added, Result old, Verdict.Result expected, String words) {
    Verdict verdict =
        run(use(List.of(NEW), false, null), s -> s.equals(NEW) ? added : old).getFirst();
    assertThat(verdict.result()).isEqualTo(expected);
    assertThat(verdict.reasons().getFirst()).contains(NEW, words);
  }

  @Test
  void aDirectorThatBecomesMasterDuringItsTrialProbesNatThen() {
    var use =
        new VipUse(
            WEB,
            WEB,
            "192.0.2.10",
            80,
            List.of(NEW),
            false,
            List.of(),
            null,
            VipProbe.Way.FULL_NAT,
            null);
    var gate =
        new VipAcceptanceGate(
            List.of(use), new HealthBaseline(health, List.of()), _ -> List.of(Result.REFUSED));
    assertThat(gate.poll(health)).map(Verdict::result).containsExactly(Verdict.Result.PASSED);
    var services = List.of(TrialHealthGateTest.service(true, List.of()));
    var master = new DirectorHealth(true, List.of(), services, List.of(), false, List.of(), false);
    assertThat(List.of(gate.poll(master), gate.poll(master), gate.poll(master)))
        .map(verdicts -> verdicts.getFirst().result())
        .containsExactly(Verdict.Result.WAITING, Verdict.Result.WAITING, Verdict.Result.FAILED);
  }

  @Test
  void aDeadServerIsNoWitness() {
    health = TrialHealthGateTest.health("down", 1);
    assertThat(run(use(List.of(NEW), false, null), _ -> Result.SILENT))
        .extracting(Verdict::result)
        .containsExactly(Verdict.Result.FAILED);
  }

  @Test
  void aLostProbeIsRepeatedAndAnAcceptedOneIsNot() {
    assertThat(
            run(
                use(List.of(NEW), false, null),
                _ -> probed.size() < 2 ? Result.SILENT : Result.ACCEPTED))
        .isEmpty();
    assertThat(probed).containsExactly(NEW, NEW);
  }

  @Test
  void discoveredServersAreProbed() {
    assertThat(run(use(List.of(), true, null), _ -> Result.ACCEPTED)).isEmpty();
    assertThat(probed).containsExactly(OLD);
  }

  @Test
  void whatCannotBeProbedIsListed() {
    assertThat(run(use(List.of(NEW), false, "a tunnel"), _ -> Result.SILENT).getFirst().reasons())
        .containsExactly("it is not verified that 192.0.2.23 accepts " + WEB + ": a tunnel");
    health = TrialHealthGateTest.health("maintenance", 1);
    assertThat(run(use(List.of(OLD), false, null), _ -> Result.SILENT).getFirst().result())
        .isEqualTo(Verdict.Result.PASSED);
    assertThat(probed).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "SILENT, false, ACCEPTED, FAILED",
    "SILENT, false, SILENT, PASSED",
    "REFUSED, true, ACCEPTED, FAILED",
    "ROUTED, true, ACCEPTED, FAILED",
    "ROUTED, true, ROUTED, PASSED",
    "ROUTED, false, ACCEPTED, PASSED"
  })
  void silenceInATunnelFailsUnlessAFirewallMayExplainIt(
      Result added, boolean oldHasTunnel, Result old, Verdict.Result expected) {
    var ipip = new VipProbe.Way(VipProbe.Method.IPIP, 0, false, List.of(), null);
    var use =
        new VipUse(
            WEB,
            WEB,
            "192.0.2.10",
            80,
            List.of(NEW),
            false,
            List.of(OLD),
            null,
            ipip,
            oldHasTunnel ? ipip : null);
    assertThat(run(use, s -> s.equals(NEW) ? added : old).getFirst().result()).isEqualTo(expected);
    assertThat(probed.stream().filter(NEW::equals))
        .hasSize(expected == Verdict.Result.PASSED ? 1 : 3);
  }

  @ParameterizedTest
  @CsvSource({
    "master, client, SILENT, NOT_SENT, FAILED",
    "backup, client, SILENT, NOT_SENT, PASSED",
    "master, none, REFUSED, REFUSED, PASSED",
    "ipvs, client, SILENT, ACCEPTED, PASSED",
    "ipvs, client, REFUSED, ACCEPTED, FAILED",
    "master, none, SILENT, NOT_SENT, PASSED",
    "master, none, SILENT, ACCEPTED, FAILED",
    "master, full, SILENT, NOT_SENT, FAILED",
    "master, full, REFUSED, NOT_SENT, FAILED",
    "master, full, NOT_SENT, ACCEPTED, PASSED"
  })
  void natFailsOnlyOnProof(
      String director, String sources, Result added, Result old, Verdict.Result expected) {
    boolean master = !director.equals("backup");
    List<Real> reals = health.services().getFirst().reals();
    health =
        new DirectorHealth(
            master,
            List.of(),
            List.of(TrialHealthGateTest.service(master, reals)),
            List.of(),
            false,
            List.of(),
            director.equals("ipvs"));
    VipProbe.Way way =
        switch (sources) {
          case "client" -> VipProbe.Way.nat(List.of("198.51.100.7"));
          case "full" -> VipProbe.Way.FULL_NAT;
          default -> VipProbe.Way.NAT;
        };
    var use =
        new VipUse(WEB, WEB, "192.0.2.10", 80, List.of(NEW), false, List.of(OLD), null, way, way);
    List<Verdict> verdicts = run(use, server -> server.equals(NEW) ? added : old);
    assertThat(verdicts).map(Verdict::result).containsExactly(expected);
    assertThat(verdicts)
        .filteredOn(verdict -> verdict.result() == Verdict.Result.PASSED)
        .allMatch(verdict -> verdict.reasons().getFirst().contains("not verified"));
  }
}
