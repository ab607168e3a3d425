package dev.sluice.sim.search;

import dev.sluice.announce.RouteClass;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.check.CheckResult;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Order;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.invariant.Excuse;
import dev.sluice.sim.invariant.Violation;
import dev.sluice.sim.search.Simulator.Detail;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Loss;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.machine.Action;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Writes down what happens in a run, a line each. */
final class Narrator implements Watcher {
  private static final long FLICKER_NANOS = 150 * Time.MILLI;

  private final World world;
  private final Detail detail;
  private final List<String> lines = new ArrayList<>();

  /** The line that told the last change of each flag. */
  private final Map<String, Change> flags = new HashMap<>();

  private record Change(boolean on, int line, long at) {}

  Narrator(World world, Detail detail) {
    this.world = world;
    this.detail = detail;
  }

  private void say(String text) {
    lines.add("%10s  %s".formatted(Time.text(world.now()), text));
  }

  /** Tells of changes only, and in a story not of those that are undone in a moment. */
  private void flag(Machine machine, boolean on, String deed) {
    String subject = machine + " " + deed;
    Change last = flags.get(subject);
    if (on == (last != null && last.on)) {
      return;
    }
    if (last != null && detail == Detail.STORY && world.now() - last.at < FLICKER_NANOS) {
      lines.set(last.line, "");
      flags.put(subject, new Change(on, 0, -FLICKER_NANOS));
    } else {
      flags.put(subject, new Change(on, lines.size(), world.now()));
      say("  " + (on ? subject : machine + " no longer " + deed));
    }
  }

  private void trace(Machine machine, String arrow, Object what) {
    if (detail.compareTo(Detail.TRACE) >= 0) {
      say(
          "    "
              + machine
              + arrow
              + (detail == Detail.TRACE ? what.getClass().getSimpleName() : what));
    }
  }

  List<String> end(@Nullable Violation violation) {
    if (violation != null && detail != Detail.NOTHING) {
      say("VIOLATION: " + violation.getMessage());
    }
    lines.removeIf(String::isEmpty);
    return lines;
  }

  void excused(Loss loss, Excuse excuse) {
    if (detail != Detail.NOTHING) {
      say("  " + loss + "; excused: " + excuse);
    }
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    say(fault.text(begins, world.layout()));
  }

  @Override
  public void harmlessFault(Fault fault, boolean begins) {
    fault(fault, begins);
  }

  @Override
  public void changed(Machine machine, ServiceChange change, boolean local) {
    say("  " + machine + " accepts: " + change.operation().word() + " " + change.real());
  }

  @Override
  public void answered(Machine machine, int number, Order.Outcome outcome) {
    String words =
        switch (outcome) {
          case Order.Switched(var answer) ->
              words(answer.result().word(), Stream.of(answer.reason()));
          case Order.Drained(var answer) ->
              words(
                  answer.result().word(),
                  Stream.concat(
                      Stream.of(answer.reason()),
                      Stream.concat(
                          answer.moves().stream().map(SwitchoverAnswer::reason),
                          answer.announced().stream().map(DirectorAnswer.Announced::obstacle))));
          case Order.Failed(var failure) -> failure.toString();
        };
    say("  " + machine + " answers: " + words);
  }

  private static String words(String result, Stream<@Nullable String> reasons) {
    return result + reasons.filter(Objects::nonNull).findFirst().map(why -> ": " + why).orElse("");
  }

  @Override
  public void vrrp(Machine machine, String instance, Action action) {
    switch (action) {
      case Action.StateChanged change ->
          say("  %s: %s is %s: %s".formatted(machine, instance, change.to(), change.cause()));
      case Action.Resumed(String cause) -> say("  " + machine + ": " + instance + " " + cause);
      case Action.ConflictWon _ -> say("  " + machine + ": " + instance + " meets another master");
      case Action _ -> trace(machine, " vrrp ", action);
    }
  }

  @Override
  public void routesChanged(Machine machine) {
    RouteClass route = machine.announced().get(world.layout().virtualAddresses().getFirst());
    say("  " + machine + ": the address is " + RouteClass.word(route));
  }

  @Override
  public void input(Machine machine, Input input) {
    trace(machine, " <- ", input);
    switch (input) {
      case Input.PlaneOpened _ -> say("  " + machine + " has its plane");
      case Input.Peers peers -> {
        for (SyncSnapshot.Peer peer : peers.peers()) {
          boolean inStep = peer.taking().stage() == SyncSnapshot.Stage.IN_STEP;
          flag(machine, inStep, "has the connections of " + Addresses.text(peer.address()));
        }
      }
      case Input.Checked(CheckResult result) when result.decided() ->
          flag(
              machine,
              !result.up(),
              "takes " + Addresses.text(result.id().address()) + " for dead");
      case Input _ -> {}
    }
  }

  @Override
  public void effect(Machine machine, Effect effect) {
    trace(machine, " -> ", effect);
    switch (effect) {
      case Effect.HoldResets(var hold) -> flag(machine, hold.held(), "holds resets back");
      case Effect.Tell(var summary) -> flag(machine, summary.handsOver(), "hands over");
      case Effect.HoldVrrp(var holds) -> {
        flag(machine, !holds.connectionsWait().isZero(), "waits before it preempts");
        flag(machine, !holds.unforwarded().isEmpty(), "is unable to forward");
      }
      case Effect.AllocateAddresses(boolean on) -> flag(machine, on, "allocates");
      case Effect.MoveInstances order ->
          say("  " + machine + " tells VRRP: " + order.move() + " " + order.instances());
      case Effect _ -> {}
    }
  }

  @Override
  public void moved(Connection connection, @Nullable Machine from) {
    Machine to = connection.via();
    boolean known = to == null || connection.isKnownAt(to);
    if (!known || detail.compareTo(Detail.TRACE) >= 0) {
      say(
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
