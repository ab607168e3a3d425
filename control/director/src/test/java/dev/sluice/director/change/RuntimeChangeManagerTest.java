package dev.sluice.director.change;

import static dev.sluice.api.override.ServiceChange.Operation.ADD;
import static dev.sluice.api.override.ServiceChange.Operation.DRAIN;
import static dev.sluice.director.change.Directors.drained;
import static dev.sluice.director.change.Directors.real;
import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.key;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.DataPlane;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The transaction of a command, and the generation. */
class RuntimeChangeManagerTest {
  private static final ServiceChange FIRST = real(DRAIN, "192.0.2.21");

  private final TestDirector director = TestDirector.of(service());

  @Test
  void whatThePlaneCannotDoIsUndone() {
    director.unsupported =
        List.of(new DataPlane.Unsupported(key("192.0.2.11"), "not that", "leave it"));
    var add = new ServiceChange(ADD, null, null, null, null, null, service("192.0.2.11", "", ONE));
    ServiceChangesAnswer answer = director.change(FIRST, add);

    assertThat(answer.refused()).contains("not that");
    assertThat(answer.generation()).isZero();
    assertThat(drained(director)).isEmpty();
    assertThat(director.last(DirectorEffect.ApplyTable.class).table().services()).hasSize(1);
    assertThat(director.all(DirectorEffect.StoreOverrides.class)).isEmpty();
  }

  @Test
  void concurrentCommandsAreValidatedSequentially() {
    director.give(
        Stream.of(FIRST, real(DRAIN, "192.0.2.22"))
            .map(change -> new ServiceChanges(List.of(change.keeping(1)), false, null, null))
            .map(request -> DirectorInput.ChangeRequested.parse(1, request, () -> false))
            .toArray(DirectorInput[]::new));

    assertThat(director.all(DirectorEffect.RespondToChange.class))
        .map(e -> e.response().refused() == null)
        .containsExactly(true, false);
    assertThat(drained(director)).containsExactly("21:80");
  }

  @Test
  void onlyWhatChangesServicesIsAGeneration() {
    director.give(new DirectorInput.FileAccepted("test.conf", 0, ""));
    assertThat(director.change(new ServiceChanges(List.of(FIRST), true, 1L, null)).changes())
        .hasSize(1);
    assertThat(drained(director)).isEmpty();
    assertThat(director.change(FIRST).generation()).isEqualTo(2);
    assertThat(director.change(FIRST).generation()).isEqualTo(2);
    assertThat(director.change(new ServiceChanges(List.of(FIRST), false, 1L, null)).conflict())
        .isTrue();

    var found =
        new DirectorInput.Discovered(
            TestDirector.of(service("192.0.2.10", "", ONE)).view().plan().pools());
    director.give(found);
    director.give(found);
    assertThat(director.view().generation()).isEqualTo(3);
  }

  @Test
  void onlyACompleteFileEndsTheOverridesOfWhatItLacks() {
    director.change(FIRST);
    director.configure(service("192.0.2.10", "", TWO));
    assertThat(director.view().overrides().all()).hasSize(1);
    director.give(new DirectorInput.FileComplete());
    assertThat(director.last(DirectorEffect.StoreOverrides.class))
        .isEqualTo(DirectorEffect.StoreOverrides.NONE);
  }

  @Test
  void aDaemonThatStopsRefuses() {
    director.give(new DirectorInput.Stopping());
    assertThat(director.change(FIRST).refused()).isEqualTo("the daemon is stopping");
  }
}
