package dev.sluice.director.handover;

import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Order;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Ends {@code drain director --until-restart}: orders the undrain until it is not refused. */
public final class AutomaticReturn {
  /** Nobody waits for its answer. */
  static final long NUMBER = Long.MIN_VALUE;

  /** Each attempt has the peers send all their services, and keeps other orders waiting. */
  private static final long RETRY_NANOS = 5 * Moment.SECOND;

  private final Situation now;

  /** Null: there is nothing to end. */
  private @Nullable Set<String> instances;

  private long dueAt;
  private long firstTriedAt = Moment.NEVER;
  private boolean forced;
  private @Nullable String refusal;

  AutomaticReturn(Situation now) {
    this.now = now;
  }

  /** Takes what the daemon before has handed over. */
  public void on(Input.Restored restored) {
    instances = restored.returning();
  }

  /** An order is carried out. An operator's drain or undrain takes the place of this one. */
  void onStart(Input.@Nullable Ordered started) {
    if (started != null && started.order() instanceof Order.DrainDirector) {
      refusal = null;
      // A forced return may leave other groups behind.
      if (started.number() != NUMBER || !forced) {
        cancel();
      }
    }
  }

  private void cancel() {
    instances = null;
    refusal = null;
  }

  boolean isPending() {
    return instances != null;
  }

  boolean isDue(Moment time) {
    if (instances == null || time.nanos() < dueAt || !now.instances().isCurrent()) {
      return false;
    }
    forced = false;
    List<Group> groups = groups();
    if (groups.isEmpty() && now.drains().directorSince() == null) {
      cancel();
      return false;
    }
    return now.readiness().hasCaughtUp()
        && groups.stream()
            .flatMap(group -> group.members().stream())
            .allMatch(AutomaticReturn::hasListened);
  }

  /** After a refusal, a master that a tracker has lowered is relieved by force. */
  Input.Ordered order(Moment time) {
    dueAt = time.nanos() + RETRY_NANOS;
    firstTriedAt = Math.min(firstTriedAt, time.nanos());
    forced = refusal != null && groups().stream().anyMatch(this::hasLoweredMaster);
    return new Input.Ordered(
        NUMBER,
        new Order.DrainDirector(
            new DirectorOrder(true, forced, true, false, "the restarted daemon")));
  }

  /**
   * As after any other start, a server that another site sees differently gets {@code sync_wait}.
   */
  Verdict judge(Inquiry inquiry, DirectorOrder order, Moment time) {
    Verdict verdict = new DirectorRules(now, inquiry, order, groups()).judge();
    boolean patient = !forced && time.nanos() - firstTriedAt < now.peers().syncWait().toNanos();
    if (patient && verdict instanceof Verdict.Go) {
      for (Peer peer : now.peers().all()) {
        Set<InetAddress> shared = new HashSet<>(now.announced());
        shared.retainAll(peer.summary() == null ? Set.of() : peer.summary().announced());
        List<Difference> delays =
            MoveRule.ANNOUNCE.objections(inquiry.compare(peer, null, shared)).delays();
        if (!shared.isEmpty() && !delays.isEmpty()) {
          return new Verdict.Wait(DirectorRules.refused(delays.getFirst().text()));
        }
      }
    }
    return verdict;
  }

  private boolean hasLoweredMaster(Group group) {
    return group.members().stream().anyMatch(now.instances().masters()::isLowered);
  }

  /** Only then is it known whose clients it would take. */
  private static boolean hasListened(Instance instance) {
    return instance.master() != null || instance.state() == VrrpState.FAULT;
  }

  /** The groups that come back; any other one stays on standby. */
  private List<Group> groups() {
    Set<String> names = Objects.requireNonNullElse(instances, Set.of());
    return now.groups().stream()
        .filter(group -> group.standsBack() && !Collections.disjoint(group.names(), names))
        .filter(group -> !forced || hasLoweredMaster(group))
        .toList();
  }

  /** An attempt has been refused. */
  void refused(Order.Outcome outcome, Moment time) {
    dueAt = time.nanos() + RETRY_NANOS;
    refusal = outcome instanceof Order.Drained(DirectorAnswer answer) ? answer.reason() : null;
  }

  /** Why this director is still on standby. */
  public List<Problem> problems() {
    return refusal == null
        ? List.of()
        : List.of(
            ProblemCode.DIRECTOR_UNFIT.of(
                Subject.DIRECTOR,
                "'undrain director' after the restart is refused, and is tried again: " + refusal));
  }
}
