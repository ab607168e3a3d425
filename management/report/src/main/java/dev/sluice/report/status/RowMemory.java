package dev.sluice.report.status;

import dev.sluice.api.status.Overview;
import dev.sluice.api.status.Serving;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Plane;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The services' rows of the overview, kept for those who look again and again: they get what has
 * changed. Only services that may have changed are read again, so that ten thousand at rest cost
 * little. All is forgotten when nobody looks any more.
 *
 * <p>{@link #tick} and {@link #look} belong to the core thread, {@link Look#since} to whoever asks,
 * one at a time.
 */
public final class RowMemory {
  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(2);

  /** Services that were used since the last look; null: nobody looks. */
  private @Nullable Set<VirtualServer.Key> used;

  private long lookedNanos;

  /** Whether somebody looked and has not read the rows yet. */
  private volatile boolean unread;

  private volatile @Nullable Rows newest;

  /** The newest edition, also when its rows are forgotten: no number stands for two. */
  private long last;

  /**
   * What a row is made of besides the counters: equal as long as it stays the same.
   *
   * @param of the pool, or what ipvsadm wrote
   * @param kept whether the row can change at any moment: a server is kept from new clients, or the
   *     service has rates
   */
  public record Basis(
      VirtualServer.Key key, Object of, Serving serving, boolean reached, boolean kept) {}

  /**
   * All services at one moment.
   *
   * @param used those that were used since the look before; null: nobody knows
   */
  public record Look(RowMemory of, List<Basis> all, @Nullable Set<VirtualServer.Key> used) {
    /**
     * The rows that have changed since an edition; all of them where that is not known any more.
     *
     * @param read reads these services now
     */
    Changes since(long edition, Function<Set<VirtualServer.Key>, List<Read>> read) {
      return of.since(edition, this, read);
    }

    private boolean isUsed(VirtualServer.Key key) {
      return used != null && used.contains(key);
    }
  }

  /**
   * What is remembered.
   *
   * @param first the edition in which a service came or went: who knows an older one gets all
   */
  private record Rows(long first, Map<VirtualServer.Key, Row> all) {}

  /**
   * A service.
   *
   * @param edition in which its row changed
   */
  private record Row(Basis basis, Overview.Service shown, long edition) {}

  /** The row of a service that was read. */
  record Read(VirtualServer.Key key, Overview.Service shown) {}

  /**
   * Some rows.
   *
   * @param edition names them in the next question
   * @param since the edition that they are the changes of; null: they are all
   */
  record Changes(long edition, @Nullable Long since, List<Overview.Service> rows) {}

  /** Creates one in its initial state. */
  public RowMemory() {}

  /** Notes which services are used; called each second. */
  public void tick(@Nullable Plane plane) {
    Set<VirtualServer.Key> of = used;
    if (of == null) {
      return;
    }
    if (System.nanoTime() - lookedNanos > PATIENCE_NANOS) {
      used = null;
      newest = null;
    } else if (plane != null) {
      of.addAll(plane.changedServices());
    }
  }

  /** Looks at all services, which takes some milliseconds for ten thousand. */
  public Look look(ServiceSnapshots readings) {
    return look(readings.bases());
  }

  Look look(List<Basis> all) {
    if (unread) {
      // Who looked before gave up waiting, and with that look went what was used until then.
      newest = null;
    }
    unread = true;
    Set<VirtualServer.Key> before = used;
    used = new HashSet<>();
    lookedNanos = System.nanoTime();
    return new Look(this, all, before);
  }

  private Changes since(
      long edition, Look look, Function<Set<VirtualServer.Key>, List<Read>> read) {
    unread = false;
    Rows before = look.used == null ? null : newest;
    // Whatever goes wrong on the way, the next one begins anew.
    newest = null;
    Map<VirtualServer.Key, Row> known = before == null ? Map.of() : before.all;
    Set<VirtualServer.Key> doubtful = new HashSet<>();
    boolean same = known.size() == look.all.size();
    for (Basis basis : look.all) {
      Row row = known.get(basis.key);
      same &= row != null;
      if (row == null || basis.kept || !basis.equals(row.basis) || look.isUsed(basis.key)) {
        doubtful.add(basis.key);
      }
    }
    long now = Math.max(System.currentTimeMillis(), last + 1);
    last = now;
    Map<VirtualServer.Key, Row> all =
        same && doubtful.isEmpty() ? known : renewed(known, look, read.apply(doubtful), now);
    var rows = new Rows(same && before != null ? before.first : now, all);
    newest = rows;
    boolean whole = edition < rows.first || edition > now;
    return new Changes(
        now,
        whole ? null : edition,
        all.values().stream()
            .filter(row -> whole || row.edition > edition)
            .map(Row::shown)
            .toList());
  }

  private static Map<VirtualServer.Key, Row> renewed(
      Map<VirtualServer.Key, Row> known, Look look, List<Read> read, long now) {
    Map<VirtualServer.Key, Overview.Service> fresh = HashMap.newHashMap(read.size());
    read.forEach(one -> fresh.put(one.key, one.shown));
    Map<VirtualServer.Key, Row> all = LinkedHashMap.newLinkedHashMap(look.all.size());
    for (Basis basis : look.all) {
      Row row = known.get(basis.key);
      Overview.Service shown = fresh.get(basis.key);
      if (row != null && (shown == null || shown.equals(row.shown))) {
        all.put(basis.key, new Row(basis, row.shown, row.edition));
      } else if (shown != null) {
        all.put(basis.key, new Row(basis, shown, now));
      }
    }
    return all;
  }
}
