package dev.sluice.sync.ipvs;

import dev.sluice.lvs.connection.SyncedConnection;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Gives a persistence template of the kernel's IPVS another server. The kernel's receiver only
 * renews a template, whichever server the message names ({@code ip_vs_proc_conn}). So the old
 * template gets the shortest timeout, and the new one follows when that has expired.
 *
 * <p>{@link KernelConnectionStore} calls it on the threads that insert and scan.
 */
final class TemplateReplacer {
  /** The shortest timeout is a second. The rest is for the kernel's timers and its receiver. */
  private static final long WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

  /** An idle time, in hundredths of a second, that leaves any template the shortest timeout. */
  private static final int EXPIRED = Integer.MAX_VALUE;

  private static final int SLOTS = 1 << 19;

  /** The slots that one template may use. */
  private static final int WAYS = 16;

  private record Waiting(SyncedConnection template, long dueNanos) {}

  /**
   * The server that the kernel has for each template. The upper half identifies the template, and
   * the lower half the server. If all slots of a new template are taken, it displaces another.
   */
  private long @Nullable [] servers;

  private final SequencedMap<Long, Waiting> waiting = new LinkedHashMap<>();

  /** Notes a template that the kernel has. */
  synchronized void remember(SyncedConnection template) {
    boolean _ = note(template, true);
  }

  /** Returns whether the template had another server before, which stays unless it is replaced. */
  private boolean note(SyncedConnection template, boolean replaces) {
    long[] known = servers == null ? new long[SLOTS] : servers;
    servers = known;
    long entry = ConnectionFingerprint.ofEntry(template);
    int slot = slotOf(known, entry);
    long before = known[slot];
    long after =
        (entry & -1L << Integer.SIZE) | Integer.toUnsignedLong(template.server().real().hashCode());
    boolean moved = before != after && (before ^ entry) >>> Integer.SIZE == 0;
    known[slot] = moved && !replaces ? before : after;
    return moved;
  }

  /** Returns the template's slot, or else a free one, or else the one that it takes. */
  private static int slotOf(long[] known, long entry) {
    int home = (int) entry & (SLOTS - 1);
    for (int way = 0; way < WAYS; way++) {
      long taken = known[home ^ way];
      if (taken == 0 || (taken ^ entry) >>> Integer.SIZE == 0) {
        return home ^ way;
      }
    }
    return home;
  }

  /**
   * Returns what to send the kernel for a peer's template, or null if it has to wait.
   *
   * @param isBackup if not, the kernel keeps its own template, without which it would schedule anew
   */
  synchronized @Nullable SyncedConnection onCopy(
      SyncedConnection template, boolean isBackup, long nowNanos) {
    long entry = ConnectionFingerprint.ofEntry(template);
    boolean moved = note(template, isBackup) && isBackup;
    if (waiting.computeIfPresent(entry, (_, w) -> new Waiting(template, w.dueNanos)) != null) {
      return null;
    }
    if (moved) {
      waiting.put(entry, new Waiting(template, nowNanos + WAIT_NANOS));
    }
    // The kernel would renew the template with the time that it has left now.
    return template.withState(template.state(), moved ? EXPIRED : 0);
  }

  /** Removes and returns the templates whose predecessors have expired. */
  synchronized List<SyncedConnection> takeDue(long nowNanos) {
    List<SyncedConnection> due = new ArrayList<>();
    while (!waiting.isEmpty() && nowNanos - waiting.firstEntry().getValue().dueNanos >= 0) {
      SyncedConnection template = waiting.pollFirstEntry().getValue().template;
      due.add(template.withState(template.state(), 0));
    }
    return due;
  }
}
