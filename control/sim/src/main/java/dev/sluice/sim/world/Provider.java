package dev.sluice.sim.world;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.announce.provider.ProviderAnswer.Refused;
import dev.sluice.announce.provider.ProviderCall;
import dev.sluice.director.port.Effect;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Time;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The provider of a floating address. It is reachable from both sides of every split. Its calls are
 * slow, overtake each other, and fail, some after they have taken effect; its reads lag behind.
 * After the story's last fault it is only slow.
 */
public final class Provider implements Watcher {
  private final World world;
  private final SplittableRandom random;

  /** Whether it refuses an action while another one runs. */
  private final boolean locks;

  private final int failurePercent;
  private final List<Consumer<Machine>> listeners = new ArrayList<>();
  private @Nullable Machine holder;
  private @Nullable Machine shown;
  private int actions;
  private long firstDeniedAt = Time.NEVER;
  private long deniedNanos;
  private final Map<Machine, Map<ProviderCall, Refused>> refusals = new HashMap<>();

  /** The machine whose moves are denied until the last fault, though its probes pass; or none. */
  private final int denied;

  Provider(World world, SplittableRandom random) {
    this.world = world;
    this.random = random;
    this.locks = random.nextBoolean();
    this.failurePercent = random.nextBoolean() ? 0 : 30;
    Layout layout = world.story().layout();
    // With sync, the judge expects planned handovers to succeed. FloatingTest has those stories.
    this.denied =
        layout.has(Layout.Option.FLOATING_ADDRESS) && !layout.has(Layout.Option.CONNECTION_SYNC)
            ? random.nextInt(4)
            : -1;
  }

  /** Tells of each machine that gets the address. */
  public void onMove(Consumer<Machine> listener) {
    listeners.add(listener);
  }

  /** From now on, these calls of a machine fail, and no others. */
  public void refuse(Machine machine, Reason reason, ProviderCall... calls) {
    refusals.put(
        machine,
        Stream.of(calls)
            .collect(Collectors.toMap(call -> call, _ -> new Refused(reason, "refused"))));
  }

  /** The machine that gets the clients; null: none. */
  public @Nullable Machine holder() {
    return holder;
  }

  /** Whether a machine holds the address, and no action is under way. */
  public boolean restsAt(Machine machine) {
    return holder == machine && actions == 0;
  }

  /** For how long it has denied moves. A director's back-off doubles, so it lasts about as long. */
  public long deniedNanos() {
    return deniedNanos;
  }

  /** Moves the address, as an operator can by hand. */
  public void assign(Machine to) {
    holder = to;
    listeners.forEach(listener -> listener.accept(to));
    world.after(upTo(0.5), () -> shown = holder);
  }

  @Override
  public void called(Machine by, Effect.CallProvider call, Consumer<ProviderAnswer> answer) {
    Consumer<ProviderAnswer> back = result -> world.after(upTo(0.3), () -> answer.accept(result));
    Refused refused = refusals.getOrDefault(by, Map.of()).get(call.call());
    if (refused != null) {
      back.accept(refused);
    } else if (!by.linked()) {
      back.accept(new Refused(Reason.UNAVAILABLE, "no route"));
    } else if (fails()) {
      back.accept(
          random.nextBoolean()
              ? new Refused(Reason.UNAVAILABLE, "bad gateway")
              : new Refused(Reason.RATE_LIMITED, "too many requests", Duration.ofNanos(upTo(3))));
    } else {
      world.after(upTo(0.3), () -> serve(by, call.call(), back));
    }
  }

  private void serve(Machine by, ProviderCall call, Consumer<ProviderAnswer> back) {
    switch (call) {
      case READ ->
          back.accept(
              new ProviderAnswer.Holder(by.name(), shown == null ? null : shown.name(), false));
      case CHECK -> back.accept(new ProviderAnswer.Done());
      case TAKE -> take(by, back);
    }
  }

  private void take(Machine by, Consumer<ProviderAnswer> back) {
    if (by.index() == denied && world.now() < world.story().lastChange()) {
      firstDeniedAt = Math.min(firstDeniedAt, world.now());
      deniedNanos = world.now() - firstDeniedAt;
      back.accept(new Refused(Reason.DENIED, "forbidden"));
      return;
    }
    if (locks && actions > 0) {
      back.accept(new Refused(Reason.BUSY, "locked"));
      return;
    }
    actions++;
    world.after(
        upTo(4) + world.story().physics().followNanos(),
        () -> {
          actions--;
          assign(by);
          back.accept(
              fails() ? new Refused(Reason.UNAVAILABLE, "timeout") : new ProviderAnswer.Done());
        });
  }

  private boolean fails() {
    return world.now() < world.story().lastChange() && random.nextInt(100) < failurePercent;
  }

  private long upTo(double seconds) {
    return 1 + random.nextLong((long) (seconds * Time.SECOND));
  }
}
