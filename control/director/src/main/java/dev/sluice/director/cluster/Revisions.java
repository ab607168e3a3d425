package dev.sluice.director.cluster;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.KnownRevisions.OfDirector;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Revision;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
import dev.sluice.linux.Addresses;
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
 * The revision of this director's files, and those of the other directors of its {@code cluster}
 * block. A peer of another block, or of a version without revisions, is never ahead or behind.
 */
public final class Revisions {
  /** A rollout installs its files on one director after the other. */
  private static final long PATIENCE_NANOS = 5 * Moment.SECOND;

  private final Peers peers;
  private final Outbox out;
  private Revision own = Revision.NONE;
  private @Nullable Member self;
  private List<Member> members = List.of();

  /** By the address in the block. Of a silent director only one that we lack is kept. */
  private final Map<String, Revision> theirs = new LinkedHashMap<>();

  /** The address in the block by the one of the link, which {@code peer} lines may choose. */
  private final Map<InetAddress, String> blockAddresses = new HashMap<>();

  private Map<InetAddress, PeerReport.FileRevision> heard = Map.of();

  /** The directors that were ahead already when their link came up. */
  private final Set<String> foundAhead = new HashSet<>();

  private KnownRevisions known = KnownRevisions.NONE;
  private PeerReport.@Nullable FileRevision told;
  private boolean changed;
  private long behindSince = Moment.NEVER;
  private boolean lasts;

  /** Begins without a revision. */
  public Revisions(Peers peers, Outbox out) {
    this.peers = peers;
    this.out = out;
    out.assume(new Effect.StoreRevisions(known));
  }

  /** Takes a fact about the own files. */
  public void on(Input.OfRevision input) {
    switch (input) {
      case Input.RevisionsRestored(KnownRevisions stored) -> {
        own = stored.own();
        stored.missed().forEach(one -> theirs.put(one.director().address(), one.revision()));
        out.assume(new Effect.StoreRevisions(stored));
      }
      case Input.FilesInstalled files -> {
        Revision next = own.with(files.text());
        if (!next.equals(own)) {
          // The operator has acted. A director that is gone must not outweigh that for good.
          theirs.keySet().removeIf(address -> !isHeard(address));
        }
        own = next;
        self = files.self();
        members = files.members();
      }
      case Input.RolledOut(Revision rollout) -> own = own.rolledOutAs(rollout);
    }
    changed = true;
  }

  /** Compares with the peers' reports, and catches up with those whose files we have. */
  public void reconcile(Moment now) {
    if (self != null) {
      listen();
    }
    if (changed) {
      changed = false;
      update();
    }
    behindSince = known.missed().isEmpty() ? Moment.NEVER : Math.min(behindSince, now.nanos());
    lasts = behindSince != Moment.NEVER && now.nanos() - behindSince >= PATIENCE_NANOS;
  }

  private void listen() {
    Map<InetAddress, PeerReport.FileRevision> next = new HashMap<>();
    for (Peer peer : peers.all()) {
      DirectorSummary summary = peer.summary();
      PeerReport.FileRevision its =
          summary == null || summary.report() == null ? null : summary.report().revision();
      if (its != null) {
        next.put(peer.address(), its);
        if (!its.equals(heard.get(peer.address()))) {
          onReport(peer.address(), its);
        }
      } else if (summary != null) {
        changed |= theirs.remove(blockAddress(peer)) != null;
      }
    }
    changed |= !next.equals(heard);
    heard = next;
  }

  private void onReport(InetAddress link, PeerReport.FileRevision report) {
    String address = report.director();
    blockAddresses.put(link, address);
    Revision its;
    try {
      its = Revision.parse(report.line());
    } catch (IllegalArgumentException _) {
      theirs.remove(address); // A later version may have another format.
      return;
    }
    Revision last = theirs.get(address);
    boolean lostItsState =
        last != null && last.text().bytes() == its.text().bytes() && !its.includes(last);
    if (!lostItsState) {
      theirs.put(address, its);
    }
    if (!heard.containsKey(link)) {
      foundAhead.add(address);
    }
  }

  private void update() {
    for (Member member : members) {
      Revision its = theirs.get(member.address());
      if (its != null && !own.lacks(its)) {
        own = own.caughtUpWith(its);
      }
    }
    List<OfDirector> missed =
        members.stream()
            .filter(member -> !member.equals(self))
            .flatMap(member ->
                Stream.ofNullable(theirs.get(member.address()))
                    .filter(own::lacks)
                    .map(its -> new OfDirector(member, its)))
            .toList();
    List<String> ahead = missed.stream().map(one -> one.director().address()).toList();
    foundAhead.retainAll(ahead);
    theirs.keySet().removeIf(address -> !isHeard(address) && !ahead.contains(address));
    known = new KnownRevisions(own, missed);
    told = self == null ? null : new PeerReport.FileRevision(self.address(), own.line());
    // Files that no rollout has touched leave nothing to remember.
    boolean trivial = own.number() == 0 && missed.isEmpty();
    out.set(new Effect.StoreRevisions(trivial ? KnownRevisions.NONE : known));
  }

  private boolean isHeard(String address) {
    return heard.values().stream().anyMatch(its -> its.director().equals(address));
  }

  private String blockAddress(Peer peer) {
    String reported = blockAddresses.get(peer.address());
    return reported == null ? Addresses.text(peer.address()) : reported;
  }

  /** Ours, and those that we lack. */
  public KnownRevisions known() {
    return known;
  }

  /** What the peers hear; null: there is no {@code cluster} block. */
  public PeerReport.@Nullable FileRevision told() {
    return told;
  }

  /** The revision of this director; null: it has no {@code cluster} block. */
  public @Nullable OfDirector own() {
    return self == null ? null : new OfDirector(self, own);
  }

  /** The revision of a peer; null: it cannot be compared with ours. */
  public @Nullable OfDirector of(Peer peer) {
    String address = blockAddress(peer);
    Revision its = theirs.get(address);
    return its == null
        ? null
        : members.stream()
            .filter(member -> member.address().equals(address))
            .findFirst()
            .map(member -> new OfDirector(member, its))
            .orElse(null);
  }

  /**
   * Whether a peer turned out to be ahead when we met, so that no election can have known it. That
   * excludes a master that an operator has just skipped, or has edited since.
   */
  public boolean wasFoundOutdated() {
    return !foundAhead.isEmpty()
        && known.missed().stream()
            .filter(one -> foundAhead.contains(one.director().address()))
            .map(OfDirector::revision)
            .anyMatch(its -> !its.lacks(own) && !own.isEditedAfter(its));
  }

  /** The newest of the revisions that we lack; null: we lack none. */
  private @Nullable OfDirector newestMissed() {
    return known.missed().stream()
        .max(
            Comparator.<OfDirector, Boolean>comparing(one -> isHeard(one.director().address()))
                .thenComparingLong(one -> one.revision().millis()))
        .orElse(null);
  }

  /** That this director is behind. */
  public List<Problem> problems() {
    OfDirector missed = lasts ? newestMissed() : null;
    if (missed == null) {
      return List.of();
    }
    String peer = missed.director().name();
    String command = "run '" + missed.command() + "' here";
    return List.of(
        missed.revision().lacks(own)
            ? ProblemCode.CONFIG_OUTDATED.of(
                Subject.DIRECTOR,
                "this director and " + peer + " each have a change that the other one has missed",
                "decide which file to keep; to keep the file of %s, %s, and then repeat this director's edit"
                    .formatted(peer, command))
            : ProblemCode.CONFIG_OUTDATED.of(
                Subject.DIRECTOR,
                "this director has an old file: it has missed revision %d, which %s has"
                    .formatted(missed.revision().number(), peer),
                command));
  }
}
