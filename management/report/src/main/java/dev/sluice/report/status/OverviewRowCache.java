package dev.sluice.report.status;

import dev.sluice.api.status.Overview;
import dev.sluice.api.status.Serving;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane;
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
 * Caches the service rows of the overview, so that a client that polls receives only the rows that
 * have changed. Each response has an <em>edition</em>, a rising version number, which the client
 * sends with its next request. Only services that may have changed are read again, so ten thousand
 * idle services cost little. The cache is dropped after two minutes without a request.
 *
 * <p>{@link #tick} and {@link #sample} run on the core thread. {@link Sample#since} runs on the
 * thread that serves the request, for one request at a time.
 */
public final class OverviewRowCache {
  private static final long IDLE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(2);

  /** The services that have had traffic since the last sample, or null if no client is polling. */
  private @Nullable Set<VirtualServer.Key> used;

  private long lastSampleNanos;

  /** Whether a sample was taken whose rows have not been read yet. */
  private volatile boolean unread;

  private volatile @Nullable Rows newest;

  /** The newest edition. It is kept when the rows are dropped, so that no number is used twice. */
  private long lastEdition;

  /**
   * The inputs of a row other than its counters. While the basis stays equal and the service has no
   * traffic, the row is unchanged.
   *
   * @param of the pool, or the service as ipvsadm wrote it
   * @param alwaysStale whether the row can change at any moment, because a server is excluded from
   *     new clients or the service has client rates
   */
  public record Basis(
      VirtualServer.Key key, Object of, Serving serving, boolean reached, boolean alwaysStale) {}

  /**
   * The basis of every service at one moment.
   *
   * @param used the services that have had traffic since the previous sample, or null if that is
   *     not known
   */
  public record Sample(
      OverviewRowCache of, List<Basis> all, @Nullable Set<VirtualServer.Key> used) {
    /**
     * Returns the rows that have changed since an edition, or all rows if that edition is too old
     * or unknown.
     *
     * @param read reads the current rows of the given services
     */
    Changes since(long edition, Function<Set<VirtualServer.Key>, List<Read>> read) {
      return of.since(edition, this, read);
    }

    private boolean isUsed(VirtualServer.Key key) {
      return used != null && used.contains(key);
    }
  }

  /**
   * The cached rows.
   *
   * @param first the last edition in which a service was added or removed; a client with an older
   *     edition gets all rows
   */
  private record Rows(long first, Map<VirtualServer.Key, Row> all) {}

  /**
   * The cached row of one service.
   *
   * @param edition the edition in which the row last changed
   */
  private record Row(Basis basis, Overview.Service shown, long edition) {}

  /** A service's row that has just been read. */
  record Read(VirtualServer.Key key, Overview.Service shown) {}

  /**
   * The rows of one response.
   *
   * @param edition the edition that the client sends with its next request
   * @param since the edition that these rows update, or null if they are all rows
   */
  record Changes(long edition, @Nullable Long since, List<Overview.Service> rows) {}

  public OverviewRowCache() {}

  /** Notes which services have had traffic. Called once a second. */
  public void tick(@Nullable DataPlane plane) {
    Set<VirtualServer.Key> of = used;
    if (of == null) {
      return;
    }
    if (System.nanoTime() - lastSampleNanos > IDLE_TIMEOUT_NANOS) {
      used = null;
      newest = null;
    } else if (plane != null) {
      of.addAll(plane.changedServices());
    }
  }

  /** Takes a sample of all services, which takes some milliseconds for ten thousand. */
  public Sample sample(ServiceSnapshotPager readings) {
    return sample(readings.bases());
  }

  Sample sample(List<Basis> all) {
    if (unread) {
      // The previous request gave up waiting, and the set of used services was lost with its
      // sample. The cached rows may therefore be outdated.
      newest = null;
    }
    unread = true;
    Set<VirtualServer.Key> before = used;
    used = new HashSet<>();
    lastSampleNanos = System.nanoTime();
    return new Sample(this, all, before);
  }

  private Changes since(
      long edition, Sample sample, Function<Set<VirtualServer.Key>, List<Read>> read) {
    unread = false;
    Rows before = sample.used == null ? null : newest;
    // Clear the cache first, so that the next request starts from scratch if anything below fails.
    newest = null;
    Map<VirtualServer.Key, Row> known = before == null ? Map.of() : before.all;
    Set<VirtualServer.Key> stale = new HashSet<>();
    boolean same = known.size() == sample.all.size();
    for (Basis basis : sample.all) {
      Row row = known.get(basis.key);
      same &= row != null;
      if (row == null
          || basis.alwaysStale
          || !basis.equals(row.basis)
          || sample.isUsed(basis.key)) {
        stale.add(basis.key);
      }
    }
    long now = Math.max(System.currentTimeMillis(), lastEdition + 1);
    lastEdition = now;
    Map<VirtualServer.Key, Row> all =
        same && stale.isEmpty() ? known : renewed(known, sample, read.apply(stale), now);
    var rows = new Rows(same && before != null ? before.first : now, all);
    newest = rows;
    boolean full = edition < rows.first || edition > now;
    return new Changes(
        now,
        full ? null : edition,
        all.values().stream()
            .filter(row -> full || row.edition > edition)
            .map(Row::shown)
            .toList());
  }

  private static Map<VirtualServer.Key, Row> renewed(
      Map<VirtualServer.Key, Row> known, Sample sample, List<Read> read, long now) {
    Map<VirtualServer.Key, Overview.Service> reread = HashMap.newHashMap(read.size());
    read.forEach(one -> reread.put(one.key, one.shown));
    Map<VirtualServer.Key, Row> all = LinkedHashMap.newLinkedHashMap(sample.all.size());
    for (Basis basis : sample.all) {
      Row row = known.get(basis.key);
      Overview.Service shown = reread.get(basis.key);
      if (row != null && (shown == null || shown.equals(row.shown))) {
        all.put(basis.key, new Row(basis, row.shown, row.edition));
      } else if (shown != null) {
        all.put(basis.key, new Row(basis, shown, now));
      }
    }
    return all;
  }
}
