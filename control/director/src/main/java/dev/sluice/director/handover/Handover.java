package dev.sluice.director.handover;

import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.director.announce.AnnounceReports;
import dev.sluice.director.cluster.Contest;
import dev.sluice.director.cluster.MaglevTables;
import dev.sluice.director.handover.Stage.Confirming;
import dev.sluice.director.handover.Stage.Emptying;
import dev.sluice.director.handover.Stage.Flushing;
import dev.sluice.director.handover.Stage.Judging;
import dev.sluice.director.handover.Stage.Moving;
import dev.sluice.director.handover.Stage.Preparing;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Order;
import dev.sluice.director.port.Outbox;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.HandoverNotice;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Moves addresses between directors without losing a connection: for {@code switchover}, {@code
 * drain director}, {@code drain site}, the way back, a master that gives way, and a stop. One at a
 * time, each through the same {@link Stage}s; what a stage asks for is done before the next one
 * looks.
 */
public final class Handover {
  /** How long the peers may take to answer, to prepare, or to confirm. */
  public static final long PEER_NANOS = 3 * Moment.SECOND;

  /** Beyond the time that VRRP itself gives a successor. */
  private static final long VRRP_NANOS = 10 * Moment.SECOND;

  /** Routers that still send clients by then have no other route, or ignore the class. */
  private static final int EMPTYING_SECONDS = 15;

  private final Situation now;
  private final MaglevTables tables;
  private final PlaneLoader loader;
  private final GiveWay giveWay;
  private final AutomaticReturn afterRestart;
  private final FloatingRules floating;
  private final StopRules stop;
  private final Outbox out;
  private final Queue<Input.Ordered> queue = new ArrayDeque<>();
  private long questions;
  private @Nullable Stage stage;

  /** The order of the present stage; null: there is none, or this director gives way or stops. */
  private Input.@Nullable Ordered ordered;

  private final MoveReasons reasons = new MoveReasons();

  private boolean advanced;
  private long lingersUntil;
  private long followedAt = Long.MIN_VALUE;
  private boolean lingers;

  /**
   * Begins without an order.
   *
   * @param seed of the numbers of questions, which no other director's may have
   */
  public Handover(
      Situation now,
      MaglevTables tables,
      PlaneLoader loader,
      FloatingRules floating,
      StopRules stop,
      long seed,
      Outbox out) {
    this.now = now;
    this.tables = tables;
    this.loader = loader;
    this.giveWay = new GiveWay(now);
    this.afterRestart = new AutomaticReturn(now);
    this.floating = floating;
    this.stop = stop;
    this.questions = seed;
    this.out = out;
  }

  /** Queues an order. */
  public void on(Input.Ordered order) {
    queue.add(order);
  }

  /** The daemon stops: no order is carried out any more. */
  public void abort() {

    answer(Order.Failed.STOPS);
    queue.forEach(order -> out.add(new Effect.Answer(order.number(), Order.Failed.STOPS)));
    queue.clear();
    stage = null;
  }

  /**
   * Takes the next step, if its time has come.
   *
   * @param told whether the peers hear that this director hands over, for whatever reason
   */
  public void reconcile(boolean told, Moment time) {
    giveWay.observe(time);
    Stage before = stage;
    stage =
        switch (before) {
          case null -> begin(time);
          case Judging s -> judge(s, time);
          case Preparing s -> prepare(s, time);
          case Flushing s -> flush(s, time);
          case Moving s -> move(s, time);
          case Confirming s -> confirm(s, time);
          case Emptying s -> empty(s, time);
        };
    advanced = !Objects.equals(stage, before);
    reasons.reconcile(
        () -> stage != null || !now.instances().isCurrent() || now.isOffering(), time);
    now.instances().explainMoves(reasons.forVrrp(now.peers().ofElection()));
    // With --no-wait and a long advert_int, the offer outlasts the command.
    if (lingers && now.isOffering()) {
      lingersUntil = time.nanos() + Contest.FOLLOWING_NANOS;
    }
    // If the last handover ended during a question, the answers would still say "follows".
    lingers = time.nanos() < lingersUntil || (told && stage instanceof Judging);
  }

  private @Nullable Stage begin(Moment time) {
    if (stop.advance(time)) {
      return inquire(time);
    }
    Plan forProvider = floating.plan();
    if (forProvider != null || stop.isRequested()) {
      return forProvider == null ? null : start(forProvider, time);
    }
    Plan relief = Programs.relief(now);
    if (relief != null) {
      return start(relief, time);
    }
    if (queue.isEmpty()
        && afterRestart.isPending()
        && !now.isOffering()
        && afterRestart.isDue(time)) {
      queue.add(afterRestart.order(time));
    }
    boolean due = giveWay.isDue(time) || !queue.isEmpty();
    if (!due || now.isOffering()) {
      return null;
    }
    ordered = queue.poll();
    return inquire(time);
  }

  private Stage inquire(Moment time) {
    now.survey().begin();
    questions = questions == -1 ? 1 : questions + 1;
    return new Judging(questions, time.nanos() + PEER_NANOS);
  }

  private @Nullable Stage judge(Judging judging, Moment time) {
    boolean patient = time.nanos() < judging.deadline();
    if (patient && !now.instances().isCurrent()) {
      return judging;
    }
    var inquiry = new Inquiry(judging.question(), now);
    if (stop.isPreparing()) {
      return follow(stop.judge(inquiry), patient ? judging : null, time);
    }
    if (ordered == null) {
      Plan plan = giveWay.judge(inquiry, patient, time);
      giveWay.tried(time);
      return plan != null ? start(plan, time) : patient && giveWay.awaits(inquiry) ? judging : null;
    }
    Verdict verdict =
        switch (ordered.order()) {
          case Order.Switchover s -> new SwitchoverRules(now, inquiry).judge(s.order(), s.dryRun());
          case Order.DrainDirector(var d) when isAutomatic() ->
              afterRestart.judge(inquiry, d, time);
          case Order.DrainDirector(var d) ->
              new DirectorRules(now, inquiry, d, now.groups()).judge();
          case Order.DrainSite s -> new SiteRules(now, inquiry, s.site(), s.order()).judge();
        };
    return follow(verdict, patient ? judging : null, time);
  }

  private @Nullable Stage follow(Verdict verdict, @Nullable Judging waiting, Moment time) {
    return switch (verdict) {
      case Verdict.Go(Plan plan) -> start(plan, time);
      case Verdict.End(Order.Outcome outcome) -> {
        if (isAutomatic()) {
          afterRestart.refused(outcome, time);
        }
        yield answer(outcome);
      }
      case Verdict.Wait(Verdict otherwise) ->
          waiting != null ? waiting : follow(otherwise, null, time);
    };
  }

  private Stage start(Plan plan, Moment time) {
    afterRestart.onStart(ordered);
    reasons.begin(ordered == null ? null : ordered.order(), plan);
    now.instances().explainMoves(reasons.forVrrp(List.of()));
    return plan.preparation() instanceof Plan.Followers
        ? new Preparing(plan, time.nanos() + PEER_NANOS)
        : moveInstances(plan, time);
  }

  private @Nullable Stage prepare(Preparing preparing, Moment time) {
    Plan plan = preparing.plan();
    if (plan.preparation() instanceof Plan.Followers(List<InetAddress> peers, boolean required)) {
      List<InetAddress> late = new ArrayList<>(peers);
      late.removeAll(now.peersThat(DirectorSummary::follows));
      if (!late.isEmpty() && time.nanos() < preparing.deadline()) {
        return preparing;
      }
      if (!late.isEmpty() && required && ordered != null) {
        return answer(Outcomes.unprepared(ordered.order(), plan, late.getFirst()));
      }
    }
    return new Flushing(plan, time.nanos(), time.nanos() + PEER_NANOS);
  }

  private Stage flush(Flushing flushing, Moment time) {
    Plan plan = flushing.plan();
    boolean sent =
        tables.areShared(plan.comesBack() ? Peer::taking : Peer::giving, flushing.since());
    // VRRP is told by name, and a reload that it has not answered yet may have changed the names.
    boolean ready = sent && now.instances().isCurrent() && time.nanos() >= followedAt;
    if (!ready && time.nanos() < flushing.deadline()) {
      return flushing;
    }
    return now.hasUntestedSuccessor(plan) ? inquire(time) : moveInstances(plan, time);
  }

  private Stage moveInstances(Plan plan, Moment time) {
    long interval = plan.longestInterval();
    List<String> names = plan.namesIn(now.instances().all());
    if (!names.isEmpty()) {
      now.instances().move(plan.move(), names);
      // Until our next advert, a third router may follow the last one of the former master. If it
      // cannot forward, it would then take an offer of ours ahead of the fit backups.
      boolean unsure = plan.comesBack() && now.peers().ofElection().size() > 1;
      followedAt = time.nanos() + (unsure ? interval * 5 / 4 : 0);
    }
    return new Moving(plan, time.nanos(), time.nanos() + 5 * interval + VRRP_NANOS, Map.of());
  }

  private Stage move(Moving moving, Moment time) {
    boolean patient = time.nanos() < moving.deadline();
    if (patient && !now.instances().isCurrent()) {
      return moving;
    }
    var states = Group.byRouterId(now.instances().all());
    Plan plan = moving.plan().withElected(states);
    Map<String, Long> decided = new HashMap<>(moving.decided());
    for (Group group : plan.reported()) {
      if (!group.in(states).isOffering()) {
        decided.putIfAbsent(group.first().name(), time.nanos());
      }
    }
    if (patient && waits() && decided.size() < plan.reported().size()) {
      return new Moving(plan, moving.since(), moving.deadline(), decided);
    }
    var decision = new Moving(plan, moving.since(), now.providersAwaitedUntil(plan), decided);
    boolean awaited = ordered != null && waits() && time.nanos() < decision.deadline();
    if (awaited && !giveWay.isUrgent(time)) {
      return decision;
    }
    List<SwitchoverAnswer> moves = Outcomes.moves(decision, waits(), now, time);
    switch (plan.drain()) {
      case Plan.NoDrain _ -> {}
      case Plan.OfDirector _ -> now.drains().orderDirector(!plan.comesBack(), time);
      case Plan.ForStop _ -> now.drains().drainForStop();
      case Plan.OfSite(String name) -> now.drains().orderSite(name, !plan.comesBack(), time);
    }
    return new Confirming(plan, moves, time.nanos() + PEER_NANOS);
  }

  /** Whether the answer waits until the others have the clients. */
  private boolean waits() {
    return ordered == null || ordered.order().waits();
  }

  private @Nullable Stage confirm(Confirming confirming, Moment time) {
    Plan plan = confirming.plan();
    if (time.nanos() < confirming.deadline()
        && !Collections.disjoint(now.unconfirmed(plan), now.heard())) {
      return confirming;
    }
    boolean drainsUs = plan.drainsDirectorOf(now.drains().siteName());
    return drainsUs && !plan.comesBack() && waits() && now.announcements().reports() != null
        ? new Emptying(plan, confirming.moves(), -1, 0, false, time.nanos())
        : finish(plan, confirming.moves(), time);
  }

  private @Nullable Stage empty(Emptying look, Moment time) {
    if (time.nanos() < look.deadline()) {
      return look;
    }
    Plan plan = look.plan();
    if (!look.counted()) {
      now.survey().readCounters();
      return new Emptying(plan, look.moves(), look.packets(), look.seconds(), true, 0);
    }
    long packets = now.announcedPackets();
    AnnounceReports announced = now.announcements().reports();
    if (packets == look.packets() || announced == null) {
      return finish(plan, look.moves(), time);
    }
    if (look.seconds() >= EMPTYING_SECONDS) {
      lingersUntil = time.nanos() + Contest.FOLLOWING_NANOS;
      return answer(Outcomes.stillServing(plan, look.moves(), announced, EMPTYING_SECONDS));
    }
    // The counters of IPVS move every two seconds only.
    int step = loader.behindFirewall() ? 3 : 1;
    long next = time.nanos() + step * Moment.SECOND;
    return new Emptying(plan, look.moves(), packets, look.seconds() + step, false, next);
  }

  private @Nullable Stage finish(Plan plan, List<SwitchoverAnswer> moves, Moment time) {
    boolean moved =
        !(plan.drain() instanceof Plan.NoDrain)
            || moves.stream().anyMatch(move -> move.result() != MoveResult.NOBODY);
    if (moved && plan.preparation() instanceof Plan.Followers) {
      lingersUntil = time.nanos() + Contest.FOLLOWING_NANOS;
    }
    if (ordered == null) {
      giveWay.tried(time);
      return null;
    }
    return answer(
        Outcomes.done(
            ordered.order(), plan, moves, now.unconfirmed(plan), now.announcements().reports()));
  }

  /** Ends the present order; there is no next stage. */
  private @Nullable Stage answer(Order.Outcome outcome) {
    if (ordered != null && !isAutomatic()) {
      out.add(new Effect.Answer(ordered.number(), outcome));
    }
    ordered = null;
    return null;
  }

  private boolean isAutomatic() {
    return ordered != null && ordered.number() == AutomaticReturn.NUMBER;
  }

  /** The undrain that follows an upgrade. */
  public AutomaticReturn afterRestart() {
    return afterRestart;
  }

  /** When the next step is due, if no news comes before. */
  public long nextDeadline() {
    if (advanced) {
      return 0;
    }
    return stage != null ? stage.deadline() : lingers ? lingersUntil : Moment.NEVER;
  }

  /** Why this director moves VRRP instances; null: it moves none. */
  public @Nullable HandoverNotice notice() {
    return lingers && ordered != null && stage instanceof Judging
        ? MoveReasons.ahead(ordered.order(), now.instances().all())
        : reasons.notice();
  }

  /** Whether an order is being carried out. */
  public boolean isBusy() {
    return stage != null;
  }

  /** The question that the peers are to answer; 0: none. */
  public long question() {
    return stage instanceof Judging judging ? judging.question() : 0;
  }

  /** Whether addresses change hands, or have done so a moment ago. */
  public boolean handsOver() {
    return lingers || stop.handsOver() || (stage != null && !(stage instanceof Judging));
  }
}
