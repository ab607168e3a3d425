package dev.sluice.director.handover;

import dev.sluice.announce.Condition;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Options;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.ServiceHealth;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.vrrp.VrrpStatus.Instance;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies the test of a planned handover to the moves that nobody orders: a preemption, and the
 * start of an announcement. This director takes no clients from a peer if it would fail them.
 *
 * <p>It asks the peers for their services for as long as it wants one of their addresses. VRRP is
 * only told to leave a living master in place, so no other takeover is delayed.
 */
public final class Fitness {
  /** Peers count their connections only for a new question. */
  private static final long ASK_AGAIN_NANOS = 15 * Moment.SECOND;

  /** First checks and a reload of all directors take a moment, which is no problem. */
  private static final long PATIENCE_NANOS = 5 * Moment.SECOND;

  private static final long RESTART_NANOS = 30 * Moment.SECOND;

  /** A master out of contact may have stopped serving, and cannot give way without sync. */
  private static final long OUTDATED_NANOS = 120 * Moment.SECOND;

  private final Situation now;
  private final Claims claims;
  private final CopyProgress copies;
  private final boolean forwards;
  private long questions;
  private long question;
  private long askedAt;

  /** The last answer of each peer. It outlasts the link, which a restart in place breaks. */
  private final Map<InetAddress, Peer> answers = new HashMap<>();

  private final Map<InetAddress, Long> heardAt = new HashMap<>();
  private Map<Claim, Long> claimedSince = Map.of();
  private @Nullable Basis basis;
  private Map<Claim, String> losses = Map.of();

  /** The claims whose loss is a problem of connection sync. */
  private final Set<Claim> unsynced = new HashSet<>();

  private final Map<Subject, Long> unfitSince = new HashMap<>();

  /** Since when another site sees a server differently. That may be so for good. */
  private Map<Claim, Long> doubtedSince = Map.of();

  private List<Problem> problems = List.of();

  /** What {@link #losses} was computed from. */
  private record Basis(
      long services,
      long returned,
      List<Claim> claims,
      List<DirectorSummary> answers,
      List<InetAddress> answering,
      Map<InetAddress, String> shortfalls) {}

  /**
   * Begins without a question.
   *
   * @param seed as for {@link Handover}
   */
  public Fitness(Situation now, Options options, long seed) {
    this.now = now;
    this.claims = new Claims(now);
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
    List<Claim> wanted = runs ? withSilentPeers(claims.find(), time) : List.of();
    // An order may bring addresses here, too.
    boolean blind = now.services().suspendsChecks() && (!wanted.isEmpty() || asked != 0);
    boolean asks =
        !wanted.isEmpty()
            || (runs
                && (blind || now.services().wantsVerdicts() || FloatingRules.needsAnswers(now)));
    if (!asks && question == 0) {
      return;
    }
    listen(asked != 0 ? asked : question, time);
    ask(asks, time);
    if (claimedSince.isEmpty() && !wanted.isEmpty()) {
      now.services().tryPresumed();
    }
    Map<Claim, Long> since = new HashMap<>();
    wanted.forEach(claim -> since.put(claim, claimedSince.getOrDefault(claim, time.nanos())));
    claimedSince = since;
    compare(wanted, blind, time);
    holdBack(wanted, time);
    report(time);
  }

  /** A silent peer may only be restarting. If it is dead, the route of last resort serves. */
  private List<Claim> withSilentPeers(List<Claim> found, Moment time) {
    if (losses.isEmpty()) {
      return found;
    }
    Set<Claim> all = new LinkedHashSet<>(found);
    for (Claim claim : losses.keySet()) {
      if (claim instanceof Claim.Announcement
          && hasLasted(claim.subject(), time)
          && time.nanos() - heardAt.getOrDefault(claim.peer(), 0L) < RESTART_NANOS
          && !isSettled(claim.peer())) {
        all.add(claim);
      }
    }
    return List.copyOf(all);
  }

  private boolean isSettled(InetAddress address) {
    return now.peers().all().stream()
        .anyMatch(peer -> peer.address().equals(address) && peer.taking().stage() == Stage.IN_STEP);
  }

  /** Whether its last answer is what it says now. */
  private boolean isAnswering(Peer peer) {
    return peer.equals(answers.get(peer.address()));
  }

  private void listen(long number, Moment time) {
    for (Peer peer : now.peers().all()) {
      ServiceHealth health = Inquiry.health(peer);
      // One that is not in step may still be loading its plane.
      if (health != null
          && health.answers().contains(number)
          && peer.taking().stage() == Stage.IN_STEP) {
        answers.put(peer.address(), peer);
        heardAt.put(peer.address(), time.nanos());
      }
    }
    heardAt.values().removeIf(at -> time.nanos() - at >= OUTDATED_NANOS);
    answers.keySet().retainAll(heardAt.keySet());
  }

  private void ask(boolean asks, Moment time) {
    if (!asks) {
      question = 0;
      answers.clear();
      heardAt.clear();
    } else if (question == 0 || time.nanos() - askedAt >= ASK_AGAIN_NANOS) {
      questions = questions == -1 ? 1 : questions + 1;
      question = questions;
      askedAt = time.nanos();
    }
  }

  /** {@code blind}: it may take over services whose checks are suspended. */
  private void compare(List<Claim> wanted, boolean blind, Moment time) {
    var next =
        new Basis(
            now.services().version(),
            now.services().returnedNanos(),
            wanted,
            answers.values().stream().map(peer -> Objects.requireNonNull(peer.summary())).toList(),
            now.peers().all().stream().filter(this::isAnswering).map(Peer::address).toList(),
            shortfalls());
    if (next.equals(basis)) {
      return;
    }
    basis = next;
    var inquiry = new Inquiry(Inquiry.ANY, now);
    if (blind || now.services().wantsVerdicts()) {
      adoptVerdicts(inquiry, blind);
    }
    Set<InetAddress> listed = new Group(now.instances().all()).addresses();
    losses = new LinkedHashMap<>();
    unsynced.clear();
    Map<Claim, Long> doubted = new HashMap<>();
    for (Claim claim : wanted) {
      Peer holder = answers.get(claim.peer());
      // A tracker says that a lowered master does not serve.
      String shortfall =
          claim instanceof Claim.Preemption p && p.lowered()
              ? null
              : next.shortfalls().get(claim.peer());
      if (shortfall != null
          && (holder == null || !inquiry.servesMore(holder, null, claim.addresses()))) {
        losses.put(claim, "this director " + shortfall);
        unsynced.add(claim);
      } else if (holder != null && !inquiry.servesMore(holder, null, claim.addresses())) {
        Inquiry.Findings found =
            switch (claim) {
              case Claim.Preemption p when p.lowered() ->
                  inquiry.compareForwarding(holder, p.addresses());
              case Claim.Preemption p -> inquiry.compareReturn(holder, p.group(), listed);
              case Claim.Announcement a -> inquiry.compareJoin(holder, a.address());
            };
        if (!found.losses().isEmpty()) {
          losses.put(claim, ServiceComparison.some(found.losses(), "; "));
        } else if (!(claim instanceof Claim.Preemption p && p.lowered())
            && inquiry.disputesServer(holder, claim.addresses())) {
          doubted.put(claim, doubtedSince.getOrDefault(claim, time.nanos()));
        }
      }
    }
    doubtedSince = doubted;
  }

  /** Why connections of each peer are missing here. */
  private Map<InetAddress, String> shortfalls() {
    Map<InetAddress, String> all = new HashMap<>();
    for (Peer peer : now.peers().all()) {
      String shortfall = peer.taking().shortfall();
      if (shortfall != null) {
        all.put(peer.address(), shortfall);
      }
    }
    return all;
  }

  /** Another site may well reach other servers. */
  private void adoptVerdicts(Inquiry inquiry, boolean takingOver) {
    List<ServiceHealth.Service> served = new ArrayList<>();
    for (Peer peer : now.peers().all()) {
      ServiceHealth health = Inquiry.health(peer);
      if (health != null
          && isAnswering(peer)
          && Objects.equals(peer.site(), now.drains().siteName())) {
        Set<InetAddress> addresses = claims.servedBy(peer);
        health.services().stream()
            .filter(s -> s.forwarded() && inquiry.isOf(s.key(), addresses))
            .forEach(served::add);
      }
    }
    now.services().adoptVerdicts(served, takingOver);
  }

  private void holdBack(List<Claim> wanted, Moment time) {
    Map<String, String> instances = new HashMap<>();
    Map<InetAddress, Condition> addresses = new HashMap<>();
    for (Claim claim : wanted) {
      Condition why = condition(claim, time);
      if (why != null) {
        switch (claim) {
          case Claim.Preemption p ->
              p.group().members().stream()
                  .map(Instance::name)
                  .forEach(name -> instances.put(name, why.text()));
          case Claim.Announcement a -> addresses.putIfAbsent(a.address(), why);
        }
      }
    }
    now.instances().holdBack(instances);
    now.announcements().holdBack(addresses);
  }

  /** Null: nothing speaks against the claim. */
  private @Nullable Condition condition(Claim claim, Moment time) {
    String loss = losses.get(claim);
    if (loss != null) {
      // Then the route is there as a last resort, should the peer die. To wait would not stop the
      // hold_up of a route that is there already.
      boolean lasts =
          hasLasted(claim.subject(), time)
              || (claim instanceof Claim.Announcement a
                  && now.announcements().hasRoute(a.address()));
      return new Condition(
          "fitness",
          lasts ? Condition.Effect.WEAKENS : Condition.Effect.WAITS,
          loss,
          remedy(claim));
    }
    Long doubted = doubtedSince.get(claim);
    if (doubted != null && time.nanos() - doubted < now.peers().syncWait().toNanos()) {
      String text = "a server has another state here than on " + Addresses.text(claim.peer());
      return new Condition("fitness", Condition.Effect.WAITS, text);
    }
    // A peer answers only between rounds, so the wait goes on after the last page.
    if (copies.isRecent(claim, time)
        && !(isSettled(claim.peer()) && answers.containsKey(claim.peer()))) {
      String text =
          "the connections of " + Addresses.text(claim.peer()) + " are still being copied";
      return new Condition("fitness", Condition.Effect.WAITS, text);
    }
    long waited = time.nanos() - claimedSince.getOrDefault(claim, 0L);
    return answers.containsKey(claim.peer()) || waited >= now.peers().syncWait().toNanos()
        ? null
        : new Condition(
            "fitness",
            Condition.Effect.WAITS,
            "the services of "
                + Addresses.text(claim.peer())
                + " have not been compared with ours yet");
  }

  private String remedy(Claim claim) {
    return unsynced.contains(claim)
        ? "fix the connection_sync problem that 'sluice status' shows"
        : ProblemCode.DIRECTOR_UNFIT.remedy();
  }

  private boolean hasLasted(Subject subject, Moment time) {
    return time.nanos() - unfitSince.getOrDefault(subject, time.nanos()) >= PATIENCE_NANOS;
  }

  /** A degraded announcement, and an instance that cannot forward, are problems of their own. */
  private void report(Moment time) {
    unfitSince
        .keySet()
        .retainAll(losses.keySet().stream().map(Claim::subject).collect(Collectors.toSet()));
    List<Problem> all = new ArrayList<>();
    losses.forEach((claim, loss) -> {
      unfitSince.putIfAbsent(claim.subject(), time.nanos());
      if (claim instanceof Claim.Preemption(InetAddress peer, Group group, boolean _)
          && hasLasted(claim.subject(), time)
          && group.members().stream().allMatch(i -> now.instances().unforwarded(i) == null)) {
        all.add(
            ProblemCode.DIRECTOR_UNFIT.of(
                claim.subject(),
                "%s does not preempt %s: %s"
                    .formatted(
                        String.join(", ", group.names()),
                        answers.containsKey(peer)
                            ? answers.get(peer).label()
                            : Addresses.text(peer),
                        loss),
                remedy(claim)));
      }
    });
    problems = all;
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
