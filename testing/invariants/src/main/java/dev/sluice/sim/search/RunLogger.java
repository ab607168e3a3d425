package dev.sluice.sim.search;

import dev.sluice.announce.RouteClass;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.check.CheckResult;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.invariant.Excuse;
import dev.sluice.sim.invariant.Violation;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.search.Simulator.Detail;
import dev.sluice.sim.world.ClientPacketLoss;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.machine.VrrpAction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the readable log of a simulator run, one line per event with its simulated time: faults,
 * commands, VRRP transitions, routes and lost clients. {@link Simulator} creates one per run, and
 * the world calls it on the simulation's thread.
 */
final class RunLogger implements SimulationWatcher {
  private static final long FLICKER_NANOS = 150 * SimulationTime.MILLI;

  private final SimulatedWorld world;
  private final Detail detail;
  private final List<String> lines = new ArrayList<>();

  /** The last logged change of each flag. */
  private final Map<String, Change> flags = new HashMap<>();

  private record Change(boolean on, int line, long at) {}

  RunLogger(SimulatedWorld world, Detail detail) {
    this.world = world;
    this.detail = detail;
  }

  private void log(String text) {
    lines.add("%10s  %s".formatted(SimulationTime.text(world.now()), text));
  }

  /**
   * Logs a flag when it changes. At the detail {@code STORY}, a change that is undone within a
   * moment is removed from the log.
   */
  private void logFlagChange(SimulatedHost host, boolean on, String description) {
    String subject = host + " " + description;
    Change last = flags.get(subject);
    if (on == (last != null && last.on)) {
      return;
    }
    if (last != null && detail == Detail.STORY && world.now() - last.at < FLICKER_NANOS) {
      lines.set(last.line, "");
      flags.put(subject, new Change(on, 0, -FLICKER_NANOS));
    } else {
      flags.put(subject, new Change(on, lines.size(), world.now()));
      log("  " + (on ? subject : host + " no longer " + description));
    }
  }

  private void trace(SimulatedHost host, String arrow, Object what) {
    if (detail.compareTo(Detail.TRACE) >= 0) {
      log(
          "    "
              + host
              + arrow
              + (detail == Detail.TRACE ? what.getClass().getSimpleName() : what));
    }
  }

  List<String> end(@Nullable Violation violation) {
    if (violation != null && detail != Detail.NOTHING) {
      log("VIOLATION: " + violation.getMessage());
    }
    lines.removeIf(String::isEmpty);
    return lines;
  }

  void excused(ClientPacketLoss loss, Excuse excuse) {
    if (detail != Detail.NOTHING) {
      log("  " + loss + "; excused: " + excuse);
    }
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    log(fault.text(begins, world.layout()));
  }

  @Override
  public void harmlessFault(Fault fault, boolean begins) {
    fault(fault, begins);
  }

  @Override
  public void overrideApplied(SimulatedHost host, ServiceChange change, boolean local) {
    log("  " + host + " accepts: " + change.operation().wireName() + " " + change.real());
  }

  @Override
  public void commandCompleted(SimulatedHost host, int number, HandoverCommand.Outcome outcome) {
    String text =
        switch (outcome) {
          case HandoverCommand.Switched(var answer) ->
              describeResult(answer.result().wireName(), Stream.of(answer.reason()));
          case HandoverCommand.Drained(var answer) ->
              describeResult(
                  answer.result().wireName(),
                  Stream.concat(
                      Stream.of(answer.reason()),
                      Stream.concat(
                          answer.moves().stream().map(SwitchoverAnswer::reason),
                          answer.announced().stream().map(DirectorAnswer.Announced::obstacle))));
          case HandoverCommand.Failed(var failure) -> failure.toString();
        };
    log("  " + host + " answers: " + text);
  }

  private static String describeResult(String result, Stream<@Nullable String> reasons) {
    return result + reasons.filter(Objects::nonNull).findFirst().map(why -> ": " + why).orElse("");
  }

  @Override
  public void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {
    switch (action) {
      case VrrpAction.StateChanged change ->
          log("  %s: %s is %s: %s".formatted(host, instance, change.to(), change.cause()));
      case VrrpAction.Resumed(String cause) -> log("  " + host + ": " + instance + " " + cause);
      case VrrpAction.ConflictWon _ -> log("  " + host + ": " + instance + " meets another master");
      case VrrpAction _ -> trace(host, " vrrp ", action);
    }
  }

  @Override
  public void routesChanged(SimulatedHost host) {
    RouteClass route = host.announced().get(world.layout().virtualAddresses().getFirst());
    log("  " + host + ": the address is " + RouteClass.wireName(route));
  }

  @Override
  public void input(SimulatedHost host, DirectorInput input) {
    trace(host, " <- ", input);
    switch (input) {
      case DirectorInput.PlaneOpened _ -> log("  " + host + " has its plane");
      case DirectorInput.Peers peers -> {
        for (SyncSnapshot.Peer peer : peers.peers()) {
          boolean inSync = peer.inbound().stage() == SyncSnapshot.Stage.IN_STEP;
          logFlagChange(host, inSync, "has the connections of " + Addresses.text(peer.address()));
        }
      }
      case DirectorInput.Checked(CheckResult result) when result.decided() ->
          logFlagChange(
              host, !result.up(), "takes " + Addresses.text(result.id().address()) + " for dead");
      case DirectorInput _ -> {}
    }
  }

  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    trace(host, " -> ", effect);
    switch (effect) {
      case DirectorEffect.HoldResets(var hold) ->
          logFlagChange(host, hold.held(), "holds resets back");
      case DirectorEffect.PublishSummary(var summary) ->
          logFlagChange(host, summary.handingOver(), "hands over");
      case DirectorEffect.SetVrrpHolds(var holds) -> {
        logFlagChange(host, !holds.connectionsWait().isZero(), "waits before it preempts");
        logFlagChange(host, !holds.unforwardedAddresses().isEmpty(), "is unable to forward");
      }
      case DirectorEffect.AllocateAddresses(boolean on) -> logFlagChange(host, on, "allocates");
      case DirectorEffect.MoveInstances order ->
          log("  " + host + " tells VRRP: " + order.move() + " " + order.instances());
      case DirectorEffect _ -> {}
    }
  }

  @Override
  public void moved(SimulatedClientConnection connection, @Nullable SimulatedHost from) {
    SimulatedHost to = connection.via();
    boolean known = to == null || connection.isKnownAt(to);
    if (!known || detail.compareTo(Detail.TRACE) >= 0) {
      log(
          "  "
              + connection
              + " moves from "
              + from
              + " to "
              + to
              + (known ? "" : ", unknown there"));
    }
  }
}
