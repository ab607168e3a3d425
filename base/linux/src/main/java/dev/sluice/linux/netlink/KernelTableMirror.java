package dev.sluice.linux.netlink;

import dev.sluice.linux.SyscallException;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a local copy of a kernel table, such as the links or the processes, consistent with the
 * kernel. It applies the kernel's notifications to the {@link Copy}, and repairs the copy from a
 * full dump when notifications have been lost. VRRP, the eBPF data plane and process tracking use
 * it. The owner subscribes first, calls {@link #drain} whenever notifications are waiting, and
 * calls {@link #resync} periodically.
 *
 * <pre>
 * state      event                next state
 * FOLLOWING  resync() is called   READING    a dump starts
 * any        notifications lost   BEHIND     a dump in progress is discarded
 * BEHIND     the queue is empty   READING    queued notifications predate the dump: dropped
 * READING    the dump succeeds    READ
 * READING    the dump fails       FOLLOWING  the next resync() retries
 * READ       the queue is empty   FOLLOWING  the dump is applied to the copy
 * </pre>
 *
 * <p>This order has two reasons. First, a netlink queue that has overflowed accepts nothing until
 * it is empty, and reports the overflow only once (netlink_overrun in af_netlink.c). If the dump
 * started before the queue was empty, later changes could be lost silently. Second, a notification
 * that arrives during a dump may be older or newer than the dump. For any object that such
 * notifications mention, the last notification is right. The dump is used for all other objects.
 *
 * <p>One thread owns a mirror. Only the task from {@link Copy#createDumpTask} may run on another
 * thread.
 *
 * @param <E> the type of a notification
 * @param <S> the type of a dump
 */
public final class KernelTableMirror<E, S> {
  private static final System.Logger LOG = System.getLogger(KernelTableMirror.class.getName());

  /** A source of kernel notifications. */
  @FunctionalInterface
  public interface Subscription<E> {
    /**
     * Passes some or all of the waiting notifications to the consumer, in order. Returns whether
     * the queue is empty afterward.
     */
    boolean drain(Consumer<E> to);
  }

  /** The local copy of the kernel's table, which the owner of the mirror implements. */
  public interface Copy<E, S> {
    /**
     * Returns whether this notification reports that others were lost. Such a notification is not
     * passed to {@link #onNotification}.
     */
    boolean isOverrun(E notification);

    /**
     * Returns a key for the object that a notification is about. Keys are compared with {@code
     * equals}.
     */
    Object subject(E notification);

    /** Applies a notification to the copy. */
    void onNotification(E notification);

    /**
     * Returns a task that dumps the kernel's table once. The task may run on another thread, so
     * this method must capture whatever the task needs from the copy.
     */
    Supplier<S> createDumpTask();

    /**
     * Updates the copy with the changes that a dump shows and that no notification has reported.
     *
     * @param newer tests whether a notification about an object arrived during the dump, in which
     *     case the dump must be ignored for that object
     * @param lost whether notifications are known to have been lost, or an earlier dump failed
     */
    void applyDump(S dump, Predicate<Object> newer, boolean lost);
  }

  private enum Stage {
    FOLLOWING,
    BEHIND,
    READING,
    READ
  }

  private final Subscription<E> subscription;
  private final Copy<E, S> copy;
  private final Executor dumpExecutor;
  private final Executor ownerExecutor;
  private final Consumer<E> onEvent = this::onEvent;

  /** The objects for which a notification has arrived since the current dump started. */
  private final Set<Object> newer = new HashSet<>();

  private final Predicate<Object> isNewer = newer::contains;

  private Stage stage = Stage.FOLLOWING;
  private boolean lost;
  private int dumpSequence;
  private @Nullable S pendingDump;

  /** Creates a mirror that runs dumps on the calling thread. */
  public KernelTableMirror(Subscription<E> subscription, Copy<E, S> copy) {
    this(subscription, copy, Runnable::run, Runnable::run);
  }

  /**
   * Creates a mirror that runs dumps on another thread.
   *
   * @param dumpExecutor runs the dumps
   * @param ownerExecutor runs a task on the thread that owns this mirror, and must call {@link
   *     #drain} afterward
   */
  public KernelTableMirror(
      Subscription<E> subscription,
      Copy<E, S> copy,
      Executor dumpExecutor,
      Executor ownerExecutor) {
    this.subscription = subscription;
    this.copy = copy;
    this.dumpExecutor = dumpExecutor;
    this.ownerExecutor = ownerExecutor;
  }

  /**
   * Applies waiting notifications, and advances a resync. If notifications remain, the subscription
   * stays readable.
   *
   * @return whether the queue is empty and no loss remains to be repaired
   */
  public boolean drain() {
    while (subscription.drain(onEvent)) {
      switch (stage) {
        case FOLLOWING, READING -> {
          return !lost;
        }
        case BEHIND -> startDump();
        case READ -> applyPendingDump();
      }
    }
    return false;
  }

  /**
   * Starts a dump to compare the copy with the kernel, unless one is in progress. A later {@link
   * #drain} applies the result.
   */
  public void resync() {
    if (stage == Stage.FOLLOWING) {
      startDump();
    }
  }

  /** Returns whether the copy is known to have missed changes. */
  public boolean isStale() {
    return lost;
  }

  private void onEvent(E event) {
    if (copy.isOverrun(event)) {
      stage = Stage.BEHIND;
      lost = true;
      pendingDump = null;
      newer.clear();
    } else if (stage != Stage.BEHIND) {
      if (stage != Stage.FOLLOWING) {
        newer.add(copy.subject(event));
      }
      copy.onNotification(event);
    }
  }

  private void startDump() {
    stage = Stage.READING;
    int sequence = ++dumpSequence;
    Supplier<S> reader = copy.createDumpTask();
    dumpExecutor.execute(() -> {
      S found = null;
      try {
        found = reader.get();
      } catch (SyscallException e) {
        LOG.log(System.Logger.Level.WARNING, "{0}; sluice will retry", e.getMessage());
      } finally {
        // Any failure must end the dump, because no other dump starts while this one seems to run.
        S result = found;
        ownerExecutor.execute(() -> onDumpFinished(sequence, result));
      }
    });
  }

  private void onDumpFinished(int sequence, @Nullable S result) {
    if (stage != Stage.READING || sequence != dumpSequence) {
      return; // Notifications were lost during this dump.
    }
    pendingDump = result;
    if (result == null) {
      stage = Stage.FOLLOWING;
      lost = true;
      newer.clear();
    } else {
      stage = Stage.READ;
    }
  }

  private void applyPendingDump() {
    S found = Objects.requireNonNull(pendingDump);
    boolean wasLost = lost;
    pendingDump = null;
    lost = false;
    stage = Stage.FOLLOWING;
    try {
      copy.applyDump(found, isNewer, wasLost);
    } finally {
      newer.clear();
    }
  }
}
