package dev.sluice.director.peer;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.MaglevSummary;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Detects peers whose {@code maglev} hash table differs from the local one, so that they would send
 * some clients to another server. A mismatch that lasts for five seconds becomes a problem and a
 * journal event. {@code MaglevSyncPolicy} calls {@link #compare} about once a second on the core
 * thread, and passes the time in.
 */
public final class MaglevMismatchDetector {
  /**
   * How long a mismatch must last to be reported. Short mismatches are normal, because two
   * directors never run their checks and reloads at the same moment.
   */
  private static final long REPORT_DELAY_NANOS = Duration.ofSeconds(5).toNanos();

  private final Consumer<SyncEvent> events;
  private Map<PeerService, Long> mismatchSinceNanos = Map.of();
  private Map<InetAddress, Problem> problems = Map.of();

  private record PeerService(InetAddress peer, String service) {}

  public MaglevMismatchDetector(Consumer<SyncEvent> events) {
    this.events = events;
  }

  /**
   * Compares the digests of the local tables with those of each peer, and emits an event when a
   * peer begins or ceases to differ. A peer that is disconnected, or whose release sends no
   * digests, is skipped.
   */
  public void compare(
      List<MaglevDigest> localDigests, List<Peer> peers, ServiceNameLookup names, long nowNanos) {
    Map<PeerService, Long> nextSince = new HashMap<>();
    Map<InetAddress, Problem> next = new LinkedHashMap<>();
    for (Peer peer : peers) {
      DirectorSummary summary = peer.summary();
      List<MaglevSummary> tables = summary == null ? null : summary.tables();
      if (tables == null) {
        continue;
      }
      Map<String, MaglevSummary> peerTables = new HashMap<>();
      tables.forEach(table -> peerTables.put(table.service(), table));
      Map<VirtualServer.Key, Diagnosis> persistentMismatches = new LinkedHashMap<>();
      for (MaglevDigest digest : localDigests) {
        var key = new PeerService(peer.address(), digest.summary().service());
        Diagnosis cause = digest.difference(peerTables.get(key.service), names);
        if (cause != null) {
          long sinceNanos = mismatchSinceNanos.getOrDefault(key, nowNanos);
          nextSince.put(key, sinceNanos);
          if (nowNanos - sinceNanos >= REPORT_DELAY_NANOS) {
            persistentMismatches.put(digest.key(), cause);
          }
        }
      }
      boolean alreadyReported = problems.containsKey(peer.address());
      if (!persistentMismatches.isEmpty()) {
        Diagnosis found = diagnosis(peer.address(), persistentMismatches, names);
        next.put(
            peer.address(),
            ProblemCode.PEER_TABLES_DIFFER.of(
                Subject.peer(peer.address(), peer.name()), found.prefixed("connection_sync: ")));
        if (!alreadyReported) {
          events.accept(new SyncEvent.TablesDiffer(peer.address(), found.sentence()));
        }
      } else if (alreadyReported) {
        events.accept(new SyncEvent.TablesAgree(peer.address()));
      }
    }
    mismatchSinceNanos = nextSince;
    problems = next;
  }

  private static Diagnosis diagnosis(
      InetAddress peer, Map<VirtualServer.Key, Diagnosis> causes, ServiceNameLookup names) {
    var first = causes.entrySet().iterator().next();
    String prefix =
        Addresses.text(peer)
            + " gives some clients of "
            + names.label(first.getKey())
            + (causes.size() == 1 ? "" : " (and of " + (causes.size() - 1) + " more)")
            + " another server than this director: ";
    return first.getValue().prefixed(prefix);
  }

  /** Returns a problem for each peer whose mismatch has lasted long enough. */
  public List<Problem> problems() {
    return List.copyOf(problems.values());
  }
}
