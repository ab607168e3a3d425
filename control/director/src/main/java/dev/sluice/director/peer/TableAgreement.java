package dev.sluice.director.peer;

import dev.sluice.linux.Addresses;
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
  private Map<InetAddress, String> warnings = Map.of();

  private record Place(InetAddress peer, String service) {}

  public TableAgreement(Consumer<SyncEvent> events) {
    this.events = events;
  }

  /** Compares; a peer that is away, or of a release without digests, differs in nothing. */
  public void look(List<TableDigest> ours, List<Peer> peers, long nowNanos) {
    Map<Place, Long> since = new HashMap<>();
    Map<InetAddress, String> next = new LinkedHashMap<>();
    for (Peer peer : peers) {
      DirectorSummary summary = peer.summary();
      List<Table> tables = summary == null ? null : summary.tables();
      if (tables == null) {
        continue;
      }
      Map<String, Table> theirs = new HashMap<>();
      tables.forEach(table -> theirs.put(table.service(), table));
      Map<String, String> lasting = new LinkedHashMap<>();
      for (TableDigest digest : ours) {
        var place = new Place(peer.address(), digest.told().service());
        String cause = digest.difference(theirs.get(place.service));
        if (cause != null) {
          long began = differSince.getOrDefault(place, nowNanos);
          since.put(place, began);
          if (nowNanos - began >= LASTS_NANOS) {
            lasting.put(place.service, cause);
          }
        }
      }
      boolean known = warnings.containsKey(peer.address());
      if (!lasting.isEmpty()) {
        String text = sentence(peer.address(), lasting);
        next.put(peer.address(), text);
        if (!known) {
          events.accept(new SyncEvent.TablesDiffer(peer.address(), text));
        }
      } else if (known) {
        events.accept(new SyncEvent.TablesAgree(peer.address()));
      }
    }
    differSince = since;
    warnings = next;
  }

  private static String sentence(InetAddress peer, Map<String, String> causes) {
    Map.Entry<String, String> first = causes.entrySet().iterator().next();
    return Addresses.text(peer)
        + " gives some clients of "
        + first.getKey()
        + (causes.size() == 1 ? "" : " (and of " + (causes.size() - 1) + " more)")
        + " another server than this director: "
        + first.getValue();
  }

  /** A sentence for each peer that has differed for a while. */
  public List<String> warnings() {
    return List.copyOf(warnings.values());
  }
}
