package dev.sluice.daemon.loop;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.check.CheckTarget;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.Director;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorEnvironment;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.testing.TestDirector;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DirectorLoopTest {
  private static final DirectorOptions NO_PLANE =
      new DirectorOptions(true, true, DirectorOptions.PlanePolicy.NEVER);

  /** The core thread's queue, which the test runs. */
  private final Queue<Runnable> tasks = new ArrayDeque<>();

  private final List<DirectorEffect> effects = new ArrayList<>();
  private int timers;
  private Consumer<DirectorEffect> observer = _ -> {};

  private final ScheduledThreadPoolExecutor core =
      new ScheduledThreadPoolExecutor(1) {
        @Override
        public void execute(Runnable task) {
          tasks.add(task);
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
          timers++;
          return super.schedule(() -> {}, delay, unit);
        }
      };

  private final DirectorLoop loop =
      new DirectorLoop(new Director(NO_PLANE, 1), core, this::perform);

  @AfterEach
  void end() {
    core.shutdownNow();
  }

  private @Nullable DirectorInput perform(DirectorEffect effect) {
    effects.add(effect);
    observer.accept(effect);
    return switch (effect) {
      case DirectorEffect.ReadAddresses _ ->
          new DirectorInput.LocalAddresses(new HostAddresses(Set.of(), Set.of(), Set.of()));
      case DirectorEffect.ConfigureSync _ -> new DirectorInput.Peers(List.of(), List.of());
      default -> null;
    };
  }

  private static DirectorInput configured(String text) {
    Configuration read =
        ConfigLoader.parse("test", text, ConfigEnvironment.withEveryInterface("test"))
            .configuration();
    return new DirectorInput.Configured(
        read, ServicePlan.of(read, true, true), Map.of(), DirectorEnvironment.booted("lb1"));
  }

  private void runCore() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  @Test
  void anEffectThatFailsKeepsNoOtherFromBeingCarriedOut() {
    observer =
        effect -> {
          if (effect instanceof DirectorEffect.ConfigurePlane
              || effect instanceof DirectorEffect.ReadAddresses) {
            throw new IllegalStateException(effect.getClass().getSimpleName());
          }
        };
    assertThatThrownBy(() -> loop.process(configured(instance(100) + service())))
        .hasMessage("ConfigurePlane");
    assertThat(effects).hasAtLeastOneElementOfType(DirectorEffect.ConfigureVrrp.class);
    assertThat(timers).as("the director is woken again").isOne();
  }

  @Test
  void anEffectWithoutAThreadKeepsNoOtherFromBeingCarriedOut() {
    observer =
        effect -> {
          if (effect instanceof DirectorEffect.ConfigurePlane) {
            throw new OutOfMemoryError("unable to create native thread");
          }
        };
    assertThatThrownBy(() -> loop.process(configured(instance(100) + service())))
        .hasCauseInstanceOf(OutOfMemoryError.class);
    assertThat(effects).hasAtLeastOneElementOfType(DirectorEffect.ConfigureVrrp.class);
  }

  @Test
  void aFailedStateIsSetAgainUntilThatSucceeds() {
    observer =
        effect -> {
          if (effect instanceof DirectorEffect.ConfigurePlane) {
            throw new IllegalStateException("refused");
          }
        };
    assertThatThrownBy(() -> loop.process(configured(instance(100) + service())))
        .hasMessage("refused");
    assertThatThrownBy(loop::retryFailedEffect).hasMessage("refused");

    observer = _ -> {};
    effects.clear();
    loop.retryFailedEffect();
    loop.retryFailedEffect();
    assertThat(effects).singleElement().isInstanceOf(DirectorEffect.ConfigurePlane.class);
  }

  @Test
  void aDriverIsAskedForItsStateOnceAndLate() {
    var asked = new AtomicInteger();
    Runnable changed =
        loop.stateChangeListener(() -> {
          asked.incrementAndGet();
          return new DirectorInput.NetworkChanged();
        });
    changed.run();
    changed.run();
    assertThat(asked).hasValue(0);
    runCore();
    assertThat(asked).hasValue(1);
    changed.run();
    runCore();
    assertThat(asked).hasValue(2);
  }

  /** Many servers fail or come back at once. */
  @Test
  void resultsAreBatchedWithoutStarvingOtherTasks() {
    int servers = 2_000;
    loop.process(
        configured(
            IntStream.range(0, servers)
                .mapToObj(i -> service("10.0." + i / 250 + "." + (1 + i % 250), "", ONE))
                .collect(Collectors.joining())));
    loop.process(new DirectorInput.NetworkChanged());
    List<CheckTarget> targets =
        effects.stream()
            .filter(DirectorEffect.RunChecks.class::isInstance)
            .flatMap(effect -> ((DirectorEffect.RunChecks) effect).targets().stream())
            .toList();
    assertThat(targets).hasSize(servers);

    targets.forEach(
        target -> loop.postCheckResult(TestDirector.result(target, false, System.nanoTime())));
    var downAtTheOthersTurn = new AtomicInteger(-1);
    tasks.add(() -> downAtTheOthersTurn.set(down()));
    runCore();

    assertThat(downAtTheOthersTurn).hasValueBetween(2, 999);
    assertThat(down()).isEqualTo(servers);
  }

  private int down() {
    return (int) loop.view().pools().stream().filter(pool -> !pool.status().quorumUp()).count();
  }

  @Test
  void anInputThatIsNoLongerWantedIsDropped() {
    var wanted = new AtomicBoolean(true);
    loop.postIf(wanted::get, configured(instance(100)));
    wanted.set(false);
    runCore();
    assertThat(effects).isEmpty();

    loop.postIf(() -> true, configured(instance(100)));
    runCore();
    assertThat(effects).hasAtLeastOneElementOfType(DirectorEffect.ConfigureVrrp.class);
  }
}
