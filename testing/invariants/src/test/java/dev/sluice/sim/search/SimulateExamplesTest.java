package dev.sluice.sim.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.Configuration;
import dev.sluice.sim.cluster.HostSpec;
import dev.sluice.sim.cluster.SimulatedDelaysAndLoss;
import dev.sluice.sim.preview.BgpTopology;
import dev.sluice.sim.preview.CommandLineFault;
import dev.sluice.sim.preview.PlannedVrrpEvent;
import dev.sluice.sim.preview.PlannedVrrpEvent.Planned;
import dev.sluice.sim.preview.VrrpSimulationRun;
import dev.sluice.sim.preview.VrrpTopology;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.ScenarioConfigGenerator;
import dev.sluice.sim.scenario.SimulationTime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The invariants judge the stories that {@code sluice simulate} plays for its page in the manual.
 */
class SimulateExamplesTest {
  /** Each example of the page with VRRP, and the events that its words stand for. */
  private static final Map<String, List<Planned>> EXAMPLES =
      Map.of(
          "--kill a@5s", List.of(at(5, new PlannedVrrpEvent.Kill(0))),
          "--kill lb1@5s", List.of(at(5, new PlannedVrrpEvent.Kill(0))),
          "--partition a,b@10s..12s",
              List.of(
                  at(10, new PlannedVrrpEvent.Cut(0, 1, true)),
                  at(10, new PlannedVrrpEvent.Cut(1, 0, true)),
                  at(12, new PlannedVrrpEvent.Cut(0, 1, false)),
                  at(12, new PlannedVrrpEvent.Cut(1, 0, false))));

  private static Planned at(int second, PlannedVrrpEvent event) {
    return new Planned(second * SimulationTime.SECOND, event);
  }

  private static SequencedMap<String, Configuration> files(ClusterLayout layout) {
    SequencedMap<String, Configuration> files = new LinkedHashMap<>();
    for (HostSpec host : new ScenarioConfigGenerator().hosts(FaultScenario.of(1, layout))) {
      files.put(host.name(), host.setup().configuration());
    }
    return files;
  }

  static Stream<String> examplesOfThePage() throws IOException {
    String page = Files.readString(Path.of("../../docs/how-to/simulate.md"));
    return Pattern.compile("--[a-z-]+ \\S+@[\\w.]+")
        .matcher(page)
        .results()
        .map(MatchResult::group);
  }

  @ParameterizedTest
  @MethodSource("examplesOfThePage")
  void aPairWithAndWithoutSync(String example) {
    assertThat(EXAMPLES).containsKey(example);
    List<Planned> plan =
        new ArrayList<>(
            List.of(at(0, new PlannedVrrpEvent.Start(0)), at(0, new PlannedVrrpEvent.Start(1))));
    plan.addAll(EXAMPLES.get(example));
    for (ClusterLayout layout :
        List.of(
            ClusterLayout.of(ClusterLayout.Kind.VRRP, 2),
            ClusterLayout.of(ClusterLayout.Kind.VRRP, 2, ClusterLayout.Option.CONNECTION_SYNC))) {
      var group = new VrrpTopology(files(layout), Map.of());
      var _ =
          TestScenarios.assertHolds(
              new VrrpSimulationRun(group, plan, SimulatedDelaysAndLoss.EXACT, 1).scenario());
    }
  }

  /** The page's table. */
  @ParameterizedTest
  @CsvSource({
    "KILL, a",
    "KILL, 10.1.0.21",
    "KILL, north",
    "STOP, a",
    "STOP, north",
    "CRASH, a",
    "CRASH, north",
    "FREEZE, a",
    "FREEZE, north",
    "CUT, a",
    "CUT, north",
    "PARTITION, a/c",
    "PARTITION, a/10.1.0.21",
    "PARTITION, north/south",
    "DRAIN, a",
    "DRAIN, north"
  })
  void announcedAddressesAndSites(CommandLineFault.Kind kind, String who) {
    BgpTopology fabric =
        BgpTopology.of(
            files(
                ClusterLayout.of(
                    ClusterLayout.Kind.SITES, 4, ClusterLayout.Option.CONNECTION_SYNC)),
            300 * SimulationTime.MILLI);
    List<Set<String>> sides =
        Stream.of(who.split("/", -1))
            .map(name -> fabric.sites().getOrDefault(name, Set.of(name)))
            .toList();
    var fault =
        new CommandLineFault(
            kind, who, sides, 30 * SimulationTime.SECOND, 60 * SimulationTime.SECOND);
    FaultScenario scenario = fabric.scenario(List.of(fault), 1);
    assertThat(scenario.faults()).isNotEmpty();
    var _ = TestScenarios.told(scenario);
  }
}
