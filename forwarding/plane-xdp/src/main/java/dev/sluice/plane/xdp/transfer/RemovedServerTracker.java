package dev.sluice.plane.xdp.transfer;

import dev.sluice.lvs.connection.SyncedConnection.Server;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records which real servers were removed and when, so that connection sync can send the removals
 * to the peers. Time is counted in <em>scans</em>, the numbered passes in which connection sync
 * collects changes. A peer asks for the removals after the last scan that it knows. Only the latest
 * 1,000 removals are kept.
 *
 * <p>{@link XdpConnectionStore} calls the tracker under its lock. Only {@link #onServicesChanged}
 * is called without that lock, on the core thread.
 */
final class RemovedServerTracker {
  private static final int MAX_REMOVALS = 1_000;

  private final Deque<Removal> removals = new ArrayDeque<>();
  private final AtomicBoolean servicesChanged = new AtomicBoolean();

  /** The indexes of the servers that were in the removed state at the last scan. */
  private BitSet removedIndexes = new BitSet();

  /**
   * The servers by index as of the last scan. The servers of a removed service are missing from
   * later snapshots, so they have to be identified by this one.
   */
  private IntFunction<@Nullable Server> previousNames = _ -> null;

  private record Removal(long scanNumber, Server server) {}

  /** Notes that the services have changed, so that the next scan checks for removed servers. */
  void onServicesChanged() {
    servicesChanged.set(true);
  }

  /** Forgets the removals, which would seem to lie in the future once scan numbers restart. */
  void clear() {
    removals.clear();
  }

  /**
   * Records the servers that were removed since the previous scan.
   *
   * @param limit one more than the highest server index
   * @param currentNames supplies a snapshot that returns the server for an index, or null if the
   *     index has none
   */
  void scan(
      long scanNumber,
      int limit,
      IntPredicate isRemoved,
      Supplier<IntFunction<@Nullable Server>> currentNames) {
    if (!servicesChanged.getAndSet(false)) {
      return;
    }
    IntFunction<@Nullable Server> names = currentNames.get();
    var removedNow = new BitSet();
    for (int real = 1; real < limit; real++) {
      if (isRemoved.test(real)) {
        removedNow.set(real);
        Server server = removedIndexes.get(real) ? null : nameOf(real, names);
        if (server != null) {
          removals.add(new Removal(scanNumber, server));
        }
      }
    }
    removedIndexes = removedNow;
    previousNames = names;
    while (removals.size() > MAX_REMOVALS) {
      removals.removeFirst();
    }
  }

  private @Nullable Server nameOf(int real, IntFunction<@Nullable Server> names) {
    Server server = names.apply(real);
    return server != null ? server : previousNames.apply(real);
  }

  /**
   * Returns the servers that were found removed after the given scan. For scan 0, the list is
   * empty.
   */
  List<Server> removedAfter(long afterScan) {
    return afterScan == 0
        ? List.of()
        : removals.stream().filter(r -> r.scanNumber() > afterScan).map(Removal::server).toList();
  }
}
