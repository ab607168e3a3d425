package dev.sluice.sim.world;

import dev.sluice.announce.provider.FloatingIpOperation;
import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.announce.provider.FloatingIpResponse.Refused;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.SimulationTime;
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
 * Simulates the API of a cloud provider that assigns a floating IP address to one of the directors.
 *
 * <p>The API is deliberately unreliable. Its calls are slow, overtake each other and fail, some of
 * them after they have taken effect, and its reads return stale data. After the scenario's last
 * fault, it is only slow. It is reachable from both sides of every network split.
 */
public final class SimulatedCloudProvider implements SimulationWatcher {
  private final SimulatedWorld world;
  private final SplittableRandom random;

  /** Whether the API refuses a move while another one is in progress. */
  private final boolean locks;

  private final int failurePercent;
  private final List<Consumer<SimulatedHost>> listeners = new ArrayList<>();
  private @Nullable SimulatedHost holder;
  private @Nullable SimulatedHost reportedHolder;
  private int movesInProgress;
  private long firstDeniedAt = SimulationTime.NEVER;
  private long deniedNanos;
  private final Map<SimulatedHost, Map<FloatingIpOperation, Refused>> refusals = new HashMap<>();

  /**
   * The index of the host whose moves are denied until the last fault, although its probes pass.
   * The index may match no host.
   */
  private final int deniedHostIndex;

  SimulatedCloudProvider(SimulatedWorld world, SplittableRandom random) {
    this.world = world;
    this.random = random;
    this.locks = random.nextBoolean();
    this.failurePercent = random.nextBoolean() ? 0 : 30;
    ClusterLayout layout = world.scenario().layout();
    // With connection sync, the invariants expect planned handovers to succeed. FloatingTest covers
    // those scenarios.
    this.deniedHostIndex =
        layout.has(ClusterLayout.Option.FLOATING_ADDRESS)
                && !layout.has(ClusterLayout.Option.CONNECTION_SYNC)
            ? random.nextInt(4)
            : -1;
  }

  /** Adds a listener that is called with each host that gets the address. */
  public void onMove(Consumer<SimulatedHost> listener) {
    listeners.add(listener);
  }

  /** Makes these calls of a host fail from now on. This replaces the host's earlier refusals. */
  public void refuse(SimulatedHost host, Reason reason, FloatingIpOperation... calls) {
    refusals.put(
        host,
        Stream.of(calls)
            .collect(Collectors.toMap(call -> call, _ -> new Refused(reason, "refused"))));
  }

  /** Returns the host that has the address and so gets the clients, or null if there is none. */
  public @Nullable SimulatedHost holder() {
    return holder;
  }

  /** Returns whether a host has the address, and no move is in progress. */
  public boolean isSettledAt(SimulatedHost host) {
    return holder == host && movesInProgress == 0;
  }

  /**
   * Returns for how long the API has denied moves. A director's backoff doubles, so its next retry
   * may take about as long again.
   */
  public long deniedNanos() {
    return deniedNanos;
  }

  /** Moves the address, as an operator can by hand. */
  public void assign(SimulatedHost to) {
    holder = to;
    listeners.forEach(listener -> listener.accept(to));
    world.after(randomDelayNanos(0.5), () -> reportedHolder = holder);
  }

  @Override
  public void providerCalled(
      SimulatedHost by, DirectorEffect.CallProvider call, Consumer<FloatingIpResponse> answer) {
    Consumer<FloatingIpResponse> back =
        result -> world.after(randomDelayNanos(0.3), () -> answer.accept(result));
    Refused refused = refusals.getOrDefault(by, Map.of()).get(call.call());
    if (refused != null) {
      back.accept(refused);
    } else if (!by.linked()) {
      back.accept(new Refused(Reason.UNAVAILABLE, "no route"));
    } else if (fails()) {
      back.accept(
          random.nextBoolean()
              ? new Refused(Reason.UNAVAILABLE, "bad gateway")
              : new Refused(
                  Reason.RATE_LIMITED, "too many requests", Duration.ofNanos(randomDelayNanos(3))));
    } else {
      world.after(randomDelayNanos(0.3), () -> serve(by, call.call(), back));
    }
  }

  private void serve(
      SimulatedHost by, FloatingIpOperation call, Consumer<FloatingIpResponse> back) {
    switch (call) {
      case READ ->
          back.accept(
              new FloatingIpResponse.Holder(
                  by.name(), reportedHolder == null ? null : reportedHolder.name(), false));
      case CHECK -> back.accept(new FloatingIpResponse.Done());
      case TAKE -> take(by, back);
    }
  }

  private void take(SimulatedHost by, Consumer<FloatingIpResponse> back) {
    if (by.index() == deniedHostIndex && world.now() < world.scenario().lastChange()) {
      firstDeniedAt = Math.min(firstDeniedAt, world.now());
      deniedNanos = world.now() - firstDeniedAt;
      back.accept(new Refused(Reason.DENIED, "forbidden"));
      return;
    }
    if (locks && movesInProgress > 0) {
      back.accept(new Refused(Reason.BUSY, "locked"));
      return;
    }
    movesInProgress++;
    world.after(
        randomDelayNanos(4) + world.scenario().physics().followNanos(),
        () -> {
          movesInProgress--;
          assign(by);
          back.accept(
              fails() ? new Refused(Reason.UNAVAILABLE, "timeout") : new FloatingIpResponse.Done());
        });
  }

  private boolean fails() {
    return world.now() < world.scenario().lastChange() && random.nextInt(100) < failurePercent;
  }

  private long randomDelayNanos(double seconds) {
    return 1 + random.nextLong((long) (seconds * SimulationTime.SECOND));
  }
}
