package dev.sluice.director.peer;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Table;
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
 * Compares the {@code maglev} tables with those of the peers, and reports differences that last.
 * Without a clock of its own; on the core thread.
 */
public final class TableAgreement {
  /** Checks and reloads of two directors are never at the same moment. */
  private static final long LASTS_NANOS = Duration.ofSeconds(5).toNanos();

  private final Consumer<SyncEvent> events;
  private Map<Place, Long> differSince = Map.of();
  private Map<InetAddress, Problem> problems = Map.of();

  private record Place(InetAddress peer, String service) {}

  public TableAgreement(Consumer<SyncEvent> events) {
    this.events = events;
  }

  /** Compares; a peer that is away, or of a release without digests, differs in nothing. */
  public void look(List<TableDigest> ours, List<Peer> peers, NameLookup names, long nowNanos) {
    Map<Place, Long> since = new HashMap<>();
    Map<InetAddress, Problem> next = new LinkedHashMap<>();
    for (Peer peer : peers) {
      DirectorSummary summary = peer.summary();
      List<Table> tables = summary == null ? null : summary.tables();
      if (tables == null) {
        continue;
      }
      Map<String, Table> theirs = new HashMap<>();
      tables.forEach(table -> theirs.put(table.service(), table));
      Map<VirtualServer.Key, Diagnosis> lasting = new LinkedHashMap<>();
      for (TableDigest digest : ours) {
        var place = new Place(peer.address(), digest.told().service());
        Diagnosis cause = digest.difference(theirs.get(place.service), names);
        if (cause != null) {
          long began = differSince.getOrDefault(place, nowNanos);
          since.put(place, began);
          if (nowNanos - began >= LASTS_NANOS) {
            lasting.put(digest.key(), cause);
          }
        }
      }
      boolean known = problems.containsKey(peer.address());
      if (!lasting.isEmpty()) {
        Diagnosis found = diagnosis(peer.address(), lasting, names);
        next.put(
            peer.address(),
            ProblemCode.PEER_TABLES_DIFFER.of(
                Subject.peer(peer.address(), peer.name()), found.prefixed("connection_sync: ")));
        if (!known) {
          events.accept(new SyncEvent.TablesDiffer(peer.address(), found.sentence()));
        }
      } else if (known) {
        events.accept(new SyncEvent.TablesAgree(peer.address()));
      }
    }
    differSince = since;
    problems = next;
  }

  private static Diagnosis diagnosis(
      InetAddress peer, Map<VirtualServer.Key, Diagnosis> causes, NameLookup names) {
    var first = causes.entrySet().iterator().next();
    String effect =
        Addresses.text(peer)
            + " gives some clients of "
            + names.label(first.getKey())
            + (causes.size() == 1 ? "" : " (and of " + (causes.size() - 1) + " more)")
            + " another server than this director: ";
    return first.getValue().prefixed(effect);
  }

  /** A problem for each peer that has differed for a while. */
  public List<Problem> problems() {
    return List.copyOf(problems.values());
  }
}
