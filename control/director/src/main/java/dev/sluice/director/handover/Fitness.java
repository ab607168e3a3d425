package dev.sluice.director.handover;

import dev.sluice.announce.Condition;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.handover.Difference.Kind;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Options;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.ServiceHealth.Service;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the moves that nobody orders, a preemption and the start of an announcement, for as
 * long as their {@link MoveRule} objects.
 *
 * <p>It asks the peers for their services for as long as it wants one of their addresses. VRRP is
 * only told to leave a living master in place, so no other takeover is delayed.
 */
public final class Fitness {
  /** Peers count their connections only for a new question. */
  private static final long ASK_AGAIN_NANOS = 15 * Moment.SECOND;

  /** First checks and a reload of all directors take a moment, which is no problem. */
  private static final long PATIENCE_NANOS = 5 * Moment.SECOND;

  /** A daemon that restarts in place keeps its routes, and is back in sync within this time. */
  private static final long RESTART_NANOS = 30 * Moment.SECOND;

  /** A master out of contact may have stopped serving, and cannot give way without sync. */
  private static final long OUTDATED_NANOS = 120 * Moment.SECOND;

  private final Situation now;
  private final CopyProgress copies;
  private final boolean forwards;
  private long questions;
  private long question;
  private long askedAt;

  /** The last answer of each peer. It outlasts the link, which a restart in place breaks. */
  private final Map<InetAddress, Answer> answers = new HashMap<>();

  private @Nullable Basis basis;
  private Map<Claim, Judged> claims = Map.of();
  private final Map<Subject, Long> unfitSince = new HashMap<>();
  private List<Problem> problems = List.of();

  private record Answer(Peer peer, long nanos) {}

  /** {@code since}: when the kinds of its objections last changed. */
  private record Judged(Objections objections, long since) {}

  /** What {@link #claims} was computed from. */
  private record Basis(
      long services,
      long returned,
      KnownRevisions revisions,
      List<Claim> claims,
      List<Heard> peers) {}

  private record Heard(
      @Nullable DirectorSummary answer, boolean current, @Nullable String shortfall) {}

  /**
   * Begins without a question.
   *
   * @param seed as for {@link Handover}
   */
  public Fitness(Situation now, Options options, long seed) {
    this.now = now;
    this.copies = new CopyProgress(now.peers());
    this.forwards = options.services() && options.plane() != Options.PlanePolicy.NEVER;
    this.questions = seed ^ Long.MIN_VALUE;
  }

  /**
   * Holds back what would fail clients; the director's tick of each second is soon enough for the
   * time limits.
   *
   * @param asked a handover's question, which the peers hear in place of ours; 0: none
   */
  public void reconcile(long asked, Moment time) {
    copies.update(time);
    boolean runs = forwards && now.peers().runs();
    List<Claim> wanted = runs ? withSilentPeers(Claim.all(now), time) : List.of();
    // An order may bring addresses here, too.
    boolean blind = now.services().suspendsChecks() && (!wanted.isEmpty() || asked != 0);
    boolean adopts = blind || now.services().wantsVerdicts();
    boolean asks = !wanted.isEmpty() || (runs && (adopts || FloatingRules.needsAnswers(now)));
    if (!asks && question == 0) {
      return;
    }
    listen(asked != 0 ? asked : question, time);
    ask(asks, time);
    if (claims.isEmpty() && !wanted.isEmpty()) {
      now.services().tryPresumed();
    }
    List<Heard> heard =
        now.peers().all().stream()
            .map(peer -> new Heard(answer(peer), isAnswering(peer), peer.taking().shortfall()))
            .toList();
    var next =
        new Basis(
            now.services().version(),
            now.services().returnedNanos(),
            now.revisions().known(),
            wanted,
            heard);
    if (!next.equals(basis)) {
      basis = next;
      if (adopts) {
        now.services().adoptVerdicts(servedInOurSite(), blind);
      }
      compare(wanted, time);
    }
    holdBack(time);
  }

  /** A silent peer may only be restarting. If it is dead, the route of last resort serves. */
  private List<Claim> withSilentPeers(List<Claim> found, Moment time) {
    Set<Claim> all = new LinkedHashSet<>(found);
    claims.forEach((claim, judged) -> {
      Answer last = answers.get(claim.peer());
      if (claim.group() == null
          && !judged.objections.stops().isEmpty()
          && hasLasted(claim, time)
          && last != null
          && time.nanos() - last.nanos < RESTART_NANOS
          && !isSettled(claim.peer())) {
        all.add(claim);
      }
    });
    return all.stream().filter(claim -> now.peer(claim.peer()).isPresent()).toList();
  }

  private boolean isSettled(InetAddress address) {
    return now.peer(address).filter(peer -> peer.taking().stage() == Stage.IN_STEP).isPresent();
  }

  private @Nullable DirectorSummary answer(Peer peer) {
    Answer last = answers.get(peer.address());
    return last == null ? null : last.peer.summary();
  }

  /** Whether its last answer is what it says now. */
  private boolean isAnswering(Peer peer) {
    Answer last = answers.get(peer.address());
    return last != null && last.peer.equals(peer);
  }

  private void listen(long number, Moment time) {
    for (Peer peer : now.peers().all()) {
      // One that is not in step may still be loading its plane.
      if (Inquiry.questionsAnsweredBy(peer).contains(number)
          && peer.taking().stage() == Stage.IN_STEP) {
        answers.put(peer.address(), new Answer(peer, time.nanos()));
      }
    }
    answers.values().removeIf(last -> time.nanos() - last.nanos >= OUTDATED_NANOS);
  }

  private void ask(boolean asks, Moment time) {
    if (!asks) {
      question = 0;
      answers.clear();
    } else if (question == 0 || time.nanos() - askedAt >= ASK_AGAIN_NANOS) {
      questions = questions == -1 ? 1 : questions + 1;
      question = questions;
      askedAt = time.nanos();
    }
  }

  /** The services whose clients go to a peer. One of another site may well reach other servers. */
  private List<Service> servedInOurSite() {
    List<Service> served = new ArrayList<>();
    for (Peer peer : now.peers().all()) {
      DirectorSummary its = isAnswering(peer) ? peer.summary() : null;
      if (its != null
          && its.health() != null
          && Objects.equals(its.site(), now.drains().siteName())) {
        Set<InetAddress> addresses = new HashSet<>(its.announced());
        now.groups().stream()
            .filter(group -> group.isMasteredBy(peer))
            .forEach(group -> addresses.addAll(group.addresses()));
        Predicate<VirtualServer.Key> moves = now.servicesOf(addresses);
        its.health().services().stream()
            .filter(service -> service.forwarded() && moves.test(service.key()))
            .forEach(served::add);
      }
    }
    return served;
  }

  private void compare(List<Claim> wanted, Moment time) {
    var inquiry = new Inquiry(now, this::answer);
    Map<Claim, Judged> next = new LinkedHashMap<>();
    for (Claim claim : wanted) {
      Objections found = claim.objections(inquiry, now.peer(claim.peer()).orElseThrow());
      Judged last = claims.get(claim);
      boolean same = last != null && last.objections.kinds().equals(found.kinds());
      next.put(claim, new Judged(found, last != null && same ? last.since : time.nanos()));
    }
    claims = next;
  }

  private void holdBack(Moment time) {
    Map<String, String> instances = new HashMap<>();
    Map<InetAddress, Condition> addresses = new HashMap<>();
    Set<Subject> unfit = new HashSet<>();
    problems = new ArrayList<>();
    claims.forEach((claim, judged) -> {
      boolean stopped = !judged.objections.stops().isEmpty();
      if (stopped) {
        unfit.add(claim.subject());
        unfitSince.putIfAbsent(claim.subject(), time.nanos());
      }
      Condition why = stopped ? stop(claim, judged, time) : delay(claim, judged, time);
      Group group = claim.group();
      if (why != null && group == null) {
        addresses.putIfAbsent(claim.address(), why);
      } else if (why != null && group != null) {
        group.names().forEach(name -> instances.put(name, why.text()));
        // A degraded announcement, and an instance that cannot forward, are problems of their own.
        if (why.effect() == Condition.Effect.WEAKENS && !now.cannotForward(group)) {
          String master = now.peer(claim.peer()).orElseThrow().label();
          String summary =
              "%s does not preempt %s: %s"
                  .formatted(String.join(", ", group.names()), master, why.text());
          problems.add(ProblemCode.DIRECTOR_UNFIT.of(claim.subject(), summary, why.remedy()));
        }
      }
    });
    unfitSince.keySet().retainAll(unfit);
    now.instances().holdBack(instances);
    now.announcements().holdBack(addresses);
  }

  private Condition stop(Claim claim, Judged judged, Moment time) {
    // Then the route is there as a last resort, should the peer die. To wait would not stop the
    // hold_up of a route that is there already.
    boolean lasts =
        hasLasted(claim, time)
            || (claim.group() == null && now.announcements().hasRoute(claim.address()));
    return new Condition(
        "fitness",
        lasts ? Condition.Effect.WEAKENS : Condition.Effect.WAITS,
        judged.objections.text(),
        remedy(claim, judged));
  }

  private String remedy(Claim claim, Judged judged) {
    KnownRevisions.OfDirector ahead = now.peer(claim.peer()).map(now.revisions()::of).orElse(null);
    if (ahead != null && judged.objections.has(Kind.REVISION)) {
      return "run '" + ahead.command() + "' here";
    }
    return judged.objections.has(Kind.CONNECTIONS)
        ? "fix the connection_sync problem that 'sluice status' shows"
        : ProblemCode.DIRECTOR_UNFIT.remedy();
  }

  /** Null: the claim need not wait any longer. */
  private @Nullable Condition delay(Claim claim, Judged judged, Moment time) {
    String peer = Addresses.text(claim.peer());
    List<Difference> delays = judged.objections.delays();
    String text;
    // A peer answers only between rounds, so the wait goes on after the last page.
    if (copies.isRecent(claim, time)
        && !(isSettled(claim.peer()) && answers.containsKey(claim.peer()))) {
      text = "the connections of " + peer + " are still being copied";
    } else if (delays.isEmpty()
        || time.nanos() - judged.since >= now.peers().syncWait().toNanos()) {
      return null;
    } else if (delays.getFirst().kind() == Kind.NO_REPORT) {
      text = "the services of " + peer + " have not been compared with ours yet";
    } else {
      text = delays.getFirst().text();
    }
    return new Condition("fitness", Condition.Effect.WAITS, text);
  }

  private boolean hasLasted(Claim claim, Moment time) {
    return time.nanos() - unfitSince.getOrDefault(claim.subject(), time.nanos()) >= PATIENCE_NANOS;
  }

  /** The question that the peers are to answer; 0: none. */
  public long question() {
    return question;
  }

  /** The instances that stay BACKUP because they would fail clients. */
  public List<Problem> problems() {
    return problems;
  }
}
