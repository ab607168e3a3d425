package dev.sluice.director.cluster;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.KnownRevisions.OfDirector;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Revision;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Advice;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects that this director runs outdated configuration files, for example because it was down
 * during a <em>rollout</em>. A rollout is a run of {@code apply --all}, which installs the same
 * files on all directors. A {@link Revision} identifies the files and lists the rollouts that they
 * include. This class compares the local revision with those that the other members of the {@code
 * cluster} block report, stores the revisions that were missed, and raises a problem for them.
 *
 * <p>A peer that is not a member of the block, or whose version has no revisions, is never
 * considered ahead or behind. The director calls this class on the core thread.
 */
public final class ConfigRevisionTracker {
  /**
   * How long this director must be behind before that is a problem. A rollout installs its files on
   * one director after the other, so a short lag is normal.
   */
  private static final long PROBLEM_DELAY_NANOS = 5 * ClockReading.SECOND;

  private final PeerTracker peers;
  private final EffectOutbox out;
  private Revision local = Revision.NONE;
  private @Nullable Member self;
  private List<Member> members = List.of();

  /**
   * The revisions of the other directors, by their address in the {@code cluster} block. The entry
   * of a disconnected director is kept only if this director has missed that revision.
   */
  private final Map<String, Revision> peerRevisions = new LinkedHashMap<>();

  /**
   * Maps the address of a peer's sync link to its address in the {@code cluster} block. The two
   * differ if a {@code peer} line chooses another address.
   */
  private final Map<InetAddress, String> memberAddresses = new HashMap<>();

  private Map<InetAddress, PeerReport.FileRevision> reportsByLink = Map.of();

  /** The directors that were already ahead of this one when their sync link came up. */
  private final Set<String> aheadAtConnect = new HashSet<>();

  private KnownRevisions known = KnownRevisions.NONE;
  private @Nullable Revision skipped;
  private PeerReport.@Nullable FileRevision publishedRevision;
  private boolean changed;
  private boolean stopping;
  private long behindSinceNanos = ClockReading.NEVER;
  private boolean problemActive;

  public ConfigRevisionTracker(PeerTracker peers, EffectOutbox out) {
    this.peers = peers;
    this.out = out;
    out.assumeApplied(new DirectorEffect.StoreRevisions(known));
  }

  /** Updates the local revision after a restore, a load of the files or a rollout. */
  public void on(DirectorInput.RevisionInput input) {
    switch (input) {
      case DirectorInput.RevisionsRestored(KnownRevisions stored) -> {
        local = stored.own();
        known = stored;
        skipped = stored.skipped();
        stored
            .missed()
            .forEach(entry -> peerRevisions.put(entry.director().address(), entry.revision()));
        out.assumeApplied(new DirectorEffect.StoreRevisions(stored));
      }
      case DirectorInput.FilesInstalled files -> {
        Revision next = local.with(files.text());
        if (!next.equals(local)) {
          // The operator has changed the files. Forget the revisions of disconnected directors, so
          // that a director that is gone cannot make the new files count as outdated forever.
          peerRevisions.keySet().removeIf(address -> !isReporting(address));
        }
        local = next;
        self = files.self();
        members = files.members();
      }
      case DirectorInput.RolledOut(Revision rollout) -> local = local.rolledOutAs(rollout);
    }
    changed = true;
  }

  /**
   * Compares the local revision with the peers' reports. If the local files already contain a
   * peer's changes, the peer's rollouts are added to the local revision.
   */
  public void reconcile(ClockReading now) {
    if (self != null) {
      readPeerReports();
    }
    if (changed) {
      changed = false;
      update();
    }
    behindSinceNanos =
        known.missed().isEmpty() ? ClockReading.NEVER : Math.min(behindSinceNanos, now.nanos());
    problemActive =
        behindSinceNanos != ClockReading.NEVER
            && now.nanos() - behindSinceNanos >= PROBLEM_DELAY_NANOS;
  }

  private void readPeerReports() {
    Map<InetAddress, PeerReport.FileRevision> next = new HashMap<>();
    for (Peer peer : peers.all()) {
      DirectorSummary summary = peer.summary();
      PeerReport.FileRevision report =
          summary == null || summary.report() == null ? null : summary.report().revision();
      if (report != null) {
        next.put(peer.address(), report);
        if (!report.equals(reportsByLink.get(peer.address()))) {
          onReport(peer.address(), report);
        }
      } else if (summary != null) {
        changed |= peerRevisions.remove(memberAddress(peer)) != null;
      }
    }
    changed |= !next.equals(reportsByLink);
    reportsByLink = next;
  }

  /** A director that is stopping misses a rollout like one that has stopped. */
  public void onStopRequested() {
    stopping = true;
  }

  private void onReport(InetAddress link, PeerReport.FileRevision report) {
    String address = report.director();
    memberAddresses.put(link, address);
    Revision revision;
    try {
      revision = Revision.parse(report.line());
    } catch (IllegalArgumentException _) {
      peerRevisions.remove(address); // A later version may use another format.
      return;
    }
    Revision previous = peerRevisions.get(address);
    // A peer that reports the same files with fewer rollouts has lost its stored state, so its
    // previous revision still applies.
    boolean peerLostState =
        previous != null
            && previous.text().bytes() == revision.text().bytes()
            && !revision.includes(previous);
    if (!peerLostState) {
      peerRevisions.put(address, revision);
    }
    if (!reportsByLink.containsKey(link)) {
      aheadAtConnect.add(address);
    } else if (!stopping
        && known.lacksOnlySkipped()
        && previous != null
        && !previous.includes(revision)) {
      skipped = skipped == null ? revision : skipped.including(revision);
    }
  }

  private void update() {
    for (Member member : members) {
      Revision revision = peerRevisions.get(member.address());
      if (revision != null && !local.lacks(revision)) {
        local = local.caughtUpWith(revision);
      }
    }
    List<OfDirector> missed =
        members.stream()
            .filter(member -> !member.equals(self))
            .flatMap(member ->
                Stream.ofNullable(peerRevisions.get(member.address()))
                    .filter(local::lacks)
                    .map(revision -> new OfDirector(member, revision)))
            .toList();
    List<String> ahead = missed.stream().map(entry -> entry.director().address()).toList();
    aheadAtConnect.retainAll(ahead);
    peerRevisions.keySet().removeIf(address -> !isReporting(address) && !ahead.contains(address));
    skipped = missed.isEmpty() ? null : skipped;
    known = new KnownRevisions(local, missed, skipped);
    publishedRevision =
        self == null ? null : new PeerReport.FileRevision(self.address(), local.line());
    // Store nothing if no rollout has touched the files and none was missed.
    boolean trivial = local.number() == 0 && missed.isEmpty();
    out.addIfChanged(new DirectorEffect.StoreRevisions(trivial ? KnownRevisions.NONE : known));
  }

  private boolean isReporting(String address) {
    return reportsByLink.values().stream().anyMatch(report -> report.director().equals(address));
  }

  private String memberAddress(Peer peer) {
    String reported = memberAddresses.get(peer.address());
    return reported == null ? Addresses.text(peer.address()) : reported;
  }

  /** Returns the local revision, and the revisions that this director has missed. */
  public KnownRevisions known() {
    return known;
  }

  /** Returns the revision to publish to the peers, or null if there is no {@code cluster} block. */
  public PeerReport.@Nullable FileRevision publishedRevision() {
    return publishedRevision;
  }

  /** Returns this director's revision, or null if there is no {@code cluster} block. */
  public @Nullable OfDirector local() {
    return self == null ? null : new OfDirector(self, local);
  }

  /** Returns a peer's revision, or null if it cannot be compared with the local one. */
  public @Nullable OfDirector revisionOf(Peer peer) {
    String address = memberAddress(peer);
    Revision revision = peerRevisions.get(address);
    return revision == null
        ? null
        : members.stream()
            .filter(member -> member.address().equals(address))
            .findFirst()
            .map(member -> new OfDirector(member, revision))
            .orElse(null);
  }

  /**
   * Returns whether a peer is ahead, but only by rollouts that left this director out on purpose.
   */
  public boolean wasSkippedFor(Peer peer) {
    OfDirector other = revisionOf(peer);
    return other != null && local.lacks(other.revision()) && known.lacksOnlySkipped();
  }

  /**
   * Returns whether a peer already had a newer revision when its sync link came up. The VRRP
   * election may then have made this director master before anybody knew that its files are
   * outdated, which is a reason to step down.
   *
   * <p>The result is false if the peer got ahead while it was connected, as when an operator skips
   * this director in a rollout. It is also false if the local files have a change of their own,
   * such as an edit after the peer's rollout.
   */
  public boolean wasFoundOutdated() {
    return !aheadAtConnect.isEmpty()
        && known.missed().stream()
            .filter(entry -> aheadAtConnect.contains(entry.director().address()))
            .map(OfDirector::revision)
            .anyMatch(revision -> !revision.lacks(local) && !local.isEditedAfter(revision));
  }

  /**
   * Returns the newest missed revision, preferring those of connected peers, or null if none was
   * missed.
   */
  private @Nullable OfDirector newestMissed() {
    return known.missed().stream()
        .max(
            Comparator.<OfDirector, Boolean>comparing(
                    entry -> isReporting(entry.director().address()))
                .thenComparingLong(entry -> entry.revision().millis()))
        .orElse(null);
  }

  /**
   * Returns a problem if this director has been behind for longer than {@link
   * #PROBLEM_DELAY_NANOS}.
   */
  public List<Problem> problems() {
    OfDirector missed = problemActive ? newestMissed() : null;
    if (missed == null) {
      return List.of();
    }
    String peer = missed.director().name();
    Diagnosis outdated =
        missed.revision().lacks(local)
            ? new Diagnosis(
                "this director and " + peer + " each have a change that the other one has missed",
                Advice.of(
                    "decide which file to keep; to keep the file of %s, run '{%s}' here, and then repeat this director's edit",
                    peer, missed.command()))
            : new Diagnosis(
                "this director has an old file: it has missed revision %d, which %s has"
                    .formatted(missed.revision().number(), peer),
                Advice.of("run '{%s}' here", missed.command()));
    return List.of(ProblemCode.CONFIG_OUTDATED.of(Subject.DIRECTOR, outdated));
  }

  /** Discards the cached results, so that the next round computes them from the inputs. */
  public void recompute() {
    changed = true;
  }
}
