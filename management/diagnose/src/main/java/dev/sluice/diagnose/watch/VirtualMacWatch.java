package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.vrrp.VirtualMac;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.diagnose.symptom.VirtualMacProbe.Result;
import dev.sluice.diagnose.symptom.VirtualMacProbe.Target;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.thread.BackgroundPoll;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Makes a backup in a cluster test whether the master is reachable at its virtual MAC address,
 * which hypervisors block by default. The master cannot notice that itself: with {@code
 * vmac_xmit_base} its adverts pass, and it simply gets no clients. The result is only a warning.
 *
 * <p>One probe runs at a time, on a thread of its own. All methods run on the core thread.
 */
final class VirtualMacWatch {
  private static final long INTERVAL_NANOS = 30_000_000_000L;

  /** The delay of the first probe, and the interval after a failed one. */
  private static final long SHORT_INTERVAL_NANOS = 1_500_000_000L;

  /** Fewer failures in a row may be lost packets, or a master that has just resigned. */
  private static final int MIN_FAILURES = 3;

  private static final class State {
    final Target target;
    long dueNanos;
    int failures;
    Result last = Result.UNKNOWN;

    State(Target target, long dueNanos) {
      this.target = target;
      this.dueNanos = dueNanos;
    }
  }

  private final BackgroundPoll poll;
  private final Executor core;
  private final Function<Target, Result> probe;
  private final Map<String, State> states = new LinkedHashMap<>();

  VirtualMacWatch(BackgroundPoll poll, Executor core, Function<Target, Result> probe) {
    this.poll = poll;
    this.core = core;
    this.probe = probe;
  }

  /** Returns what to probe for each instance with a macvlan of which this director is a backup. */
  static Map<String, Target> targets(
      Configuration configuration, List<VrrpStatus.Instance> running) {
    Map<String, Target> targets = new LinkedHashMap<>();
    for (VrrpInstance instance :
        configuration.cluster() == null ? List.<VrrpInstance>of() : configuration.vrrpInstances()) {
      VirtualMac vmac = instance.link().vmac();
      String device = instance.interfaceName();
      if (vmac == null || vmac.ipvlan() || device == null) {
        continue;
      }
      running.stream()
          .filter(
              status -> status.name().equals(instance.name()) && status.state() == VrrpState.BACKUP)
          .flatMap(status -> Stream.ofNullable(status.master()))
          .forEach(master ->
              instance.held().addresses().stream()
                  .filter(vip -> vip.device() == null)
                  .findFirst()
                  .ifPresent(vip ->
                      targets.put(instance.name(), new Target(device, master, vip.address()))));
    }
    return targets;
  }

  /** Starts the probe that has been due for longest. Called once a second. */
  void tick(Map<String, Target> targets, long now) {
    states
        .entrySet()
        .removeIf(entry -> !entry.getValue().target.equals(targets.get(entry.getKey())));
    targets.forEach((name, target) ->
        states.computeIfAbsent(name, _ -> new State(target, now + SHORT_INTERVAL_NANOS)));
    State next =
        states.values().stream()
            .min(Comparator.comparingLong(state -> state.dueNanos - now))
            .orElse(null);
    if (next != null && next.dueNanos - now <= 0) {
      poll.start(
          now, () -> probe.apply(next.target), Result.UNKNOWN, core, r -> onResult(next, r, now));
    }
  }

  private void onResult(State state, Result result, long startedNanos) {
    boolean failed = result == Result.CANNOT_SEND || result == Result.CANNOT_RECEIVE;
    if (failed) {
      state.failures++;
      state.last = result;
    } else if (result == Result.REACHABLE || state.failures < MIN_FAILURES) {
      state.failures = 0;
    }
    state.dueNanos = startedNanos + (failed ? SHORT_INTERVAL_NANOS : INTERVAL_NANOS);
  }

  List<Problem> problems() {
    return states.entrySet().stream()
        .filter(entry -> entry.getValue().failures >= MIN_FAILURES)
        .map(entry -> problem(entry.getKey(), entry.getValue()))
        .toList();
  }

  private static Problem problem(String instance, State state) {
    return ProblemCode.VIRTUAL_MAC_BLOCKED.of(
        Subject.of(Subject.Kind.INSTANCE, instance),
        "%s: the master %s answers for its own address, but not for %s; probably a hypervisor or switch drops the frames %s the virtual MAC address"
            .formatted(
                instance,
                Addresses.text(state.target.master()),
                Addresses.text(state.target.vip()),
                state.last == Result.CANNOT_SEND ? "from" : "to"));
  }
}
