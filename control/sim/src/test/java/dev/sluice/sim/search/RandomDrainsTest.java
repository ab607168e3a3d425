package dev.sluice.sim.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.sluice.api.override.ServerDrain;
import dev.sluice.director.DirectorView;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.invariant.Violation;
import dev.sluice.sim.search.Simulator.Detail;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.world.Watcher;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Drains of servers and sites under random faults; {@code -Dsluice.drains.seeds=N} plays more. */
class RandomDrainsTest {
  /** What the invariants are about has to happen. */
  private enum Reached {
    SERVER_DRAINED,
    SERVER_UP,
    SITE_EMPTY,
    EVERY_SITE_DRAINED
  }

  private final Set<Reached> reached = ConcurrentHashMap.newKeySet();

  @Test
  void theInvariantsHold() {
    var simulator = new Simulator(world -> world.watch(new Witness(world.layout())));
    SortedMap<Long, Violation> failures = new ConcurrentSkipListMap<>();
    LongStream.rangeClosed(1, Long.getLong("sluice.drains.seeds", 300))
        .parallel()
        .forEach(seed -> {
          Violation violation = simulator.play(RandomDrains.of(seed), Detail.NOTHING).violation();
          if (violation != null) {
            failures.put(seed, violation);
          }
        });
    if (!failures.isEmpty()) {
      Story shrunk =
          simulator.shrink(
              RandomDrains.of(failures.firstKey()), failures.firstEntry().getValue().invariant());
      fail(
          Search.tell(shrunk, simulator.play(shrunk, Detail.STORY))
              + "seeds: "
              + failures.keySet());
    }
    assertThat(reached).containsExactlyInAnyOrder(Reached.values());
  }

  private final class Witness implements Watcher {
    private final Layout layout;

    Witness(Layout layout) {
      this.layout = layout;
    }

    @Override
    public void settled(Machine machine) {
      if (reached.size() == Reached.values().length) {
        return;
      }
      DirectorView view = Objects.requireNonNull(machine.view());
      ServerDrain drain =
          view.drain(
              Layout.service(layout.virtualAddresses().getFirst()),
              new RealKey(layout.servers().getFirst(), 80));
      note(Reached.SERVER_DRAINED, drain != null && drain.state().equals("drained"));
      note(Reached.SITE_EMPTY, layout.usesVrrp() && view.awaitedSite(Layout.site(0)).done());
      note(Reached.EVERY_SITE_DRAINED, view.drainedSites().size() == 2);
    }

    @Override
    public void reportedUp(Machine machine, int server, long since) {
      reached.add(Reached.SERVER_UP);
    }

    private void note(Reached what, boolean happens) {
      if (happens) {
        reached.add(what);
      }
    }
  }
}
