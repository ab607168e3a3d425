package dev.sluice.sim.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.Configuration;
import dev.sluice.sim.cluster.MachineSpec;
import dev.sluice.sim.cluster.Physics;
import dev.sluice.sim.preview.Fabric;
import dev.sluice.sim.preview.NamedFault;
import dev.sluice.sim.preview.PlannedEvent;
import dev.sluice.sim.preview.PlannedEvent.Planned;
import dev.sluice.sim.preview.VrrpGroup;
import dev.sluice.sim.preview.VrrpRun;
import dev.sluice.sim.story.Configurations;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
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
          "--kill a@5s", List.of(at(5, new PlannedEvent.Kill(0))),
          "--kill lb1@5s", List.of(at(5, new PlannedEvent.Kill(0))),
          "--partition a,b@10s..12s",
              List.of(
                  at(10, new PlannedEvent.Cut(0, 1, true)),
                  at(10, new PlannedEvent.Cut(1, 0, true)),
                  at(12, new PlannedEvent.Cut(0, 1, false)),
                  at(12, new PlannedEvent.Cut(1, 0, false))));

  private static Planned at(int second, PlannedEvent event) {
    return new Planned(second * Time.SECOND, event);
  }

  private static SequencedMap<String, Configuration> files(Layout layout) {
    SequencedMap<String, Configuration> files = new LinkedHashMap<>();
    for (MachineSpec machine : new Configurations().machines(Story.of(1, layout))) {
      files.put(machine.name(), machine.setup().configuration());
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
            List.of(at(0, new PlannedEvent.Start(0)), at(0, new PlannedEvent.Start(1))));
    plan.addAll(EXAMPLES.get(example));
    for (Layout layout :
        List.of(
            Layout.of(Layout.Kind.VRRP, 2),
            Layout.of(Layout.Kind.VRRP, 2, Layout.Option.CONNECTION_SYNC))) {
      var group = new VrrpGroup(files(layout), Map.of());
      var _ = Stories.assertHolds(new VrrpRun(group, plan, Physics.EXACT, 1).story());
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
  void announcedAddressesAndSites(NamedFault.Kind kind, String who) {
    Fabric fabric =
        Fabric.of(
            files(Layout.of(Layout.Kind.SITES, 4, Layout.Option.CONNECTION_SYNC)),
            300 * Time.MILLI);
    List<Set<String>> sides =
        Stream.of(who.split("/", -1))
            .map(name -> fabric.sites().getOrDefault(name, Set.of(name)))
            .toList();
    var fault = new NamedFault(kind, who, sides, 30 * Time.SECOND, 60 * Time.SECOND);
    Story story = fabric.story(List.of(fault), 1);
    assertThat(story.faults()).isNotEmpty();
    var _ = Stories.told(story);
  }
}
