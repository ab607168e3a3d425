package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.command.CommandWording;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;

/** The real procedure, agents and messages, on three directors in memory. */
abstract class RolloutRig {
  static final Map<String, String> A = Map.of("", "a", "web", "1", "old", "1");
  static final Map<String, String> B = Map.of("", "b", "web", "2", "new", "1");
  static final Map<String, String> C = Map.of("", "c", "web", "3");
  static final Map<String, String> DEAD = Map.of("", "dead", "web", "1");
  static final Map<String, String> FRESH = Map.of("", "");
  static final List<Member> MEMBERS =
      List.of(
          new Member("lb1", "192.0.2.1"),
          new Member("lb2", "192.0.2.2"),
          new Member("lb3", "192.0.2.3"));

  final List<FakeMachine> machines = new ArrayList<>();
  final List<String> changes = new ArrayList<>();
  final List<Member> dialed = new ArrayList<>();
  Runnable atStep = () -> {};
  UnaryOperator<String> editAnswer = line -> line;
  boolean killed;
  boolean force;
  boolean dryRun;
  List<String> skipped = List.of();
  List<String> allowedLosses = List.of();
  Duration watch = Duration.ZERO;
  boolean eachSite;
  Map<String, String> sites = Map.of();

  /** The clock of the command and of all directors. */
  FakeTicker ticker = new FakeTicker();

  /** The latest command. */
  RolloutCoordinator rollout;

  final List<String> progress = new ArrayList<>();

  /** The difference that the commands have printed. */
  final List<String> printed = new ArrayList<>();

  static final class Killed extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /** What happens to the directors after all processes of a command were killed. */
  enum Aftermath {
    NOTHING,
    TRIALS_END,
    REBOOT
  }

  @BeforeEach
  void reset() {
    machines.clear();
    for (Member member : MEMBERS) {
      machines.add(machine(member, A));
      machines.getLast().disk.put(FakeMachine.KEY, "secret");
    }
    lb(1).master = true;
    changes.clear();
  }

  FakeMachine machine(Member member, Map<String, String> files) {
    var machine =
        new FakeMachine(
            member,
            files,
            what -> {
              atStep.run();
              changes.add(what);
            });
    machine.members = MEMBERS;
    machine.ticker = ticker;
    return machine;
  }

  FakeMachine lb(int number) {
    return machines.get(number - 1);
  }

  RolloutAgentSession connect(Member member) {
    dialed.add(member);
    FakeMachine machine =
        machines.stream()
            .filter(m -> m.member.name().equals(member.name()))
            .findAny()
            .orElseThrow();
    var agent = new RolloutAgent(machine);
    return new RolloutAgentSession() {
      private boolean holdsLock;

      @Override
      public <T> T request(Step step, Class<T> type) {
        atStep.run();
        if (!machine.reachable) {
          throw CommandException.failed("no route to host");
        }
        boolean free = !machine.locked;
        try {
          return RolloutProtocolCodec.decodeResponse(
              "a login banner"
                  + editAnswer.apply(
                      RolloutProtocolCodec.serve(RolloutProtocolCodec.encodeRequest(step), agent)),
              type);
        } finally {
          holdsLock |= free;
        }
      }

      @Override
      public void close() {
        if (!killed) {
          agent.endTrial();
        }
        machine.locked &= !holdsLock;
      }
    };
  }

  CommandWording wording = CommandWording.PLAIN;

  RolloutOptions options() {
    return new RolloutOptions(
        force, skipped, dryRun, allowedLosses, watch, eachSite, false, List.of(), wording, "alice");
  }

  RolloutAnswer run(RolloutGoal goal, List<Member> members) {
    var options = options();
    rollout =
        new RolloutCoordinator(
            goal,
            members,
            DirectorSiteMap.of(members, sites),
            this::connect,
            ticker,
            options,
            printed::add,
            progress::add);
    return rollout.run();
  }

  static RolloutGoal goal(Map<String, String> files) {
    return new RolloutGoal.Apply("new.conf", FakeMachine.set(files), Map.of(), null);
  }

  RolloutAnswer apply(Map<String, String> files) {
    return run(goal(files), MEMBERS);
  }

  RolloutAnswer rollback() {
    return run(new RolloutGoal.Rollback(), MEMBERS);
  }

  List<String> trials() {
    return changes.stream()
        .filter(what -> what.endsWith("trial"))
        .map(what -> what.substring(0, 3))
        .toList();
  }

  void assertAllHave(Map<String, String> files) {
    for (FakeMachine machine : machines) {
      assertThat(List.of(machine.active, machine.files()))
          .as("after %s", changes)
          .containsOnly(files);
      assertThat(machine.warning()).isEmpty();
      assertThat(machine.running().trial()).isEqualTo(RunningFiles.Trial.NONE);
    }
  }

  void assertAlikeOrAllWarn() {
    if (machines.stream().flatMap(m -> Stream.of(m.active, m.files())).distinct().count() > 1) {
      machines.forEach(
          m -> assertThat(m.warning()).as("after %s", changes).contains("web changed"));
    }
  }

  void assertRefused(Map<String, String> files, String... words) {
    changes.clear();
    RolloutAnswer outcome = apply(files);
    assertThat(outcome.result()).isEqualTo(RolloutResult.REFUSED);
    assertThat(String.join("\n", outcome.reasons())).contains(words);
    assertThat(changes).isEmpty();
  }

  /** Disturbs a command before each of its messages and writes in turn. */
  void atEveryStep(Runnable before, Runnable command, Runnable disturbance, Runnable check) {
    for (int step = 1; ; step++) {
      reset();
      before.run();
      var left = new AtomicInteger(step);
      atStep =
          () -> {
            if (left.decrementAndGet() == 0) {
              disturbance.run();
            }
          };
      try {
        command.run();
      } catch (Killed _) {
        killed = false;
      }
      atStep = () -> {};
      if (left.get() > 0) {
        assertThat(step).isGreaterThan(15);
        return;
      }
      check.run();
    }
  }

  void killAtEveryStep(Aftermath aftermath, Runnable before, Runnable command, Runnable check) {
    atEveryStep(
        before,
        command,
        () -> {
          killed = true;
          throw new Killed();
        },
        () -> {
          if (aftermath != Aftermath.NOTHING) {
            machines.forEach(
                aftermath == Aftermath.REBOOT ? FakeMachine::reload : FakeMachine::endTrial);
            assertAlikeOrAllWarn();
          }
          check.run();
        });
  }
}
