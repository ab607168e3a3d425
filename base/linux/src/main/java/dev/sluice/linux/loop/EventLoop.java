package dev.sluice.linux.loop;

import dev.sluice.linux.thread.StallMonitor;
import dev.sluice.linux.thread.ThreadSupervisor;
import java.util.Arrays;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A single-threaded event loop for file descriptors, timers and tasks from other threads. It
 * consists of epoll(7), a timer heap, and a task queue with an eventfd. Drivers such as VRRP, BFD
 * and the health checks each run one on their own thread.
 *
 * <p><b>One iteration</b> waits, reads the clock, calls the handler of every ready descriptor, runs
 * the expired timers, and then runs the queued tasks. A packet that is already in a socket is
 * therefore handled before an overdue timer, so a loop that was stalled does not mistake its own
 * delay for the failure of a peer.
 *
 * <p><b>Threads.</b> The thread in {@link #run} owns the loop, and only that thread may use timers
 * and watches. Before {@code run}, the thread that opened the loop may use them. Any thread may
 * call {@link #execute} and {@link #stop}. An idle loop allocates nothing.
 *
 * <p><b>Failures.</b> If a handler, timer or task throws, the exception is logged and counted
 * ({@link #failures}), and the loop continues. A timer that throws has not finished its work, and
 * may not have set its next deadline. It therefore runs again after a backoff, unless it has armed
 * or canceled itself.
 */
public final class EventLoop implements AutoCloseable {
  /** Interest in, or readiness for, reading. */
  public static final int READ = Epoll.IN;

  /** Interest in, or readiness for, writing. */
  public static final int WRITE = Epoll.OUT;

  /**
   * Reported when the descriptor has a pending error. It is never requested, and is delivered
   * together with the requested events.
   */
  public static final int ERROR = Epoll.ERR;

  /**
   * Reported when the other end has closed. It is never requested, and is delivered together with
   * the requested events.
   */
  public static final int HANGUP = Epoll.HUP;

  /**
   * The limit of the backoff after iterations that failed. All other handlers wait during the
   * backoff.
   */
  private static final int MAX_BACKOFF_MILLIS = 100;

  /** A timer that throws runs again after this time, which doubles with each further failure. */
  private static final long MIN_TIMER_RETRY_NANOS = 10_000_000L;

  private static final long MAX_TIMER_RETRY_NANOS = 1_000_000_000L;

  /**
   * The maximum number of descriptors handled in one iteration. A small batch lets a busy loop
   * check its timers often: at ten thousand health checks a second, timers ran 9 ms late at p99,
   * compared with 74 ms for a batch of 256.
   */
  private static final int BATCH = 64;

  /**
   * The maximum number of tasks in one iteration, so that a task that resubmits itself cannot
   * starve the sockets.
   */
  private static final int MAX_TASKS_PER_ITERATION = 256;

  /** Called when a descriptor is ready, in the loop's thread. */
  @FunctionalInterface
  public interface FdHandler {
    /**
     * Handles the readiness of the descriptor.
     *
     * @param events a mask of {@link #READ}, {@link #WRITE}, {@link #ERROR} and {@link #HANGUP}; on
     *     an error or hang-up all requested events are set too, so that the next read or write
     *     reveals the problem
     */
    void ready(int events);
  }

  private final String name;
  private final Epoll epoll;
  private final EventFd wakeup;

  /** Knows when the next iteration is due, or is null while the loop does not run. */
  private volatile StallMonitor.@Nullable Watch progress;

  private StallMonitor.Kind stallKind = StallMonitor.Kind.LOOP;
  private final TimerHeap timers = new TimerHeap();
  private final ConcurrentLinkedQueue<Runnable> taskQueue = new ConcurrentLinkedQueue<>();

  /**
   * True from just before the task queue is checked until the wait ends. A thread that submits a
   * task during that time must wake the loop.
   */
  private final AtomicBoolean asleep = new AtomicBoolean();

  private @Nullable Watch[] watches = new Watch[16];

  /**
   * The index at which the search for a free slot in {@code watches} starts. All lower slots are in
   * use.
   */
  private int freeSlot;

  private int generations;
  private long now = System.nanoTime();
  private volatile @Nullable Thread owner;
  private volatile boolean stopped;
  private volatile long failures;
  private boolean closed;
  private Runnable failureHandler = () -> {};

  /** Limits how often the loop iterates, or null if there is no limit. */
  private @Nullable LoopRateLimiter rateLimit;

  private EventLoop(String name, Epoll epoll) {
    this.name = name;
    this.epoll = epoll;
    try {
      wakeup = new EventFd();
    } catch (RuntimeException e) {
      epoll.close();
      throw e;
    }
    try {
      Watch _ = watch(wakeup.fd(), READ, _ -> wakeup.clear());
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  /**
   * Creates a loop that is not running yet.
   *
   * @param name the loop's name in messages, such as "vrrp"
   */
  public static EventLoop open(String name) {
    return new EventLoop(name, new Epoll(BATCH));
  }

  /** Creates a loop for tests; see {@link Epoll#Epoll(int, boolean)}. */
  static EventLoop open(String name, boolean usePwait2) {
    return new EventLoop(name, new Epoll(BATCH, usePwait2));
  }

  /**
   * Limits a busy loop to one iteration per interval, after a burst of iterations without delay.
   * Events that arrive during the delay are handled together, which costs less than handling them
   * one by one. Timers and tasks may then be late by up to one interval.
   */
  public void rateLimit(int burst, long intervalNanos) {
    checkOwnerThread();
    rateLimit = new LoopRateLimiter(burst, intervalNanos, System.nanoTime());
  }

  /** Declares that the handlers access files, so that a stall need not be the loop's own fault. */
  public EventLoop accessingFiles() {
    stallKind = StallMonitor.Kind.IO;
    return this;
  }

  /** Returns for how long an iteration has been running or due. Any thread may call this method. */
  public long lateNanos(long nowNanos) {
    StallMonitor.Watch current = progress;
    return current == null ? 0 : current.lateNanos(nowNanos);
  }

  /**
   * Sets a handler that runs on the loop's thread after any handler, timer or task has thrown, so
   * that the owner can schedule the repair of whatever was left half done.
   */
  public void onFailure(Runnable handler) {
    checkOwnerThread();
    failureHandler = handler;
  }

  /**
   * Runs the loop until {@link #stop} is called. The calling thread owns the loop during that time.
   */
  public void run() {
    if (owner != null) {
      throw new IllegalStateException("loop " + name + " is run by " + owner);
    }
    owner = Thread.currentThread();
    try (var watch = StallMonitor.watch("the loop " + name, stallKind)) {
      progress = watch;
      int backoffMillis = 0;
      while (!stopped) {
        long before = failures;
        runIteration(watch);
        // A handler that throws before it reads would be called again at once, so back off. A
        // rate-limited loop sleeps anyway.
        backoffMillis =
            failures == before || rateLimit != null
                ? 0
                : Math.min(backoffMillis + 1, MAX_BACKOFF_MILLIS);
        park(TimeUnit.MILLISECONDS.toNanos(backoffMillis));
      }
    } finally {
      progress = null;
      owner = null;
    }
  }

  /** Runs the loop like {@link #run}, and restarts it with a backoff if the loop itself fails. */
  public void runSupervised() {
    ThreadSupervisor.run(() -> stopped, this::run);
  }

  /**
   * Makes {@link #run} return after the current iteration, or immediately if it has not started
   * yet.
   */
  public void stop() {
    stopped = true;
    wake();
  }

  /**
   * Queues a task for the loop's thread. Tasks from the same thread run in the order of submission.
   */
  public void execute(Runnable task) {
    taskQueue.add(task);
    wake();
  }

  private void wake() {
    if (asleep.compareAndSet(true, false)) {
      StallMonitor.Watch current = progress;
      if (current != null) {
        current.dueAt(System.nanoTime());
      }
      wakeup.signal();
    }
  }

  /**
   * Returns the time on CLOCK_MONOTONIC, the scale of {@link System#nanoTime}. On the loop's thread
   * this is the time at which the current iteration began or {@link #updateTime} was called, and on
   * other threads the time of the call.
   */
  public long nowNanos() {
    return Thread.currentThread() == owner ? now : System.nanoTime();
  }

  /** Sets {@link #nowNanos} to the present. Only the loop's thread may call this method. */
  public void updateTime() {
    now = System.nanoTime();
  }

  /** Whether the calling thread runs this loop. */
  public boolean inLoop() {
    return Thread.currentThread() == owner;
  }

  /** A timer that is not armed yet. */
  public Timer timer(Runnable onExpiry) {
    return new Timer(onExpiry);
  }

  /**
   * Watches a descriptor, level-triggered: the handler is called in every iteration in which the
   * descriptor is ready.
   *
   * @param interest {@link #READ}, {@link #WRITE}, both, or 0 for no events yet
   */
  public Watch watch(int fd, int interest, FdHandler handler) {
    checkOwnerThread();
    int slot = freeSlot;
    while (slot < watches.length && watches[slot] != null) {
      slot++;
    }
    if (slot == watches.length) {
      watches = Arrays.copyOf(watches, slot * 2);
    }
    Watch watch = new Watch(fd, slot, generations++, handler);
    watch.interest(interest);
    watches[slot] = watch;
    freeSlot = slot + 1;
    return watch;
  }

  /** The number of handlers, timers and tasks that have thrown. */
  public long failures() {
    return failures;
  }

  private void runIteration(StallMonitor.Watch watch) {
    TimerHeap.Entry next = timers.first();
    if (next == null) {
      watch.idle();
    } else {
      watch.dueAt(next.dueNanos() - now > 0 ? next.dueNanos() : now);
    }
    int ready = epoll.await(sleepNanos());
    asleep.set(false);
    now = System.nanoTime();
    watch.dueAt(now);
    for (int i = 0; i < ready; i++) {
      dispatch(epoll.token(i), epoll.events(i));
    }
    runExpiredTimers();
    runTasks();
    if (rateLimit != null) {
      park(rateLimit.delayNanos(now));
    }
  }

  private static void park(long nanos) {
    if (nanos > 0) {
      LockSupport.parkNanos(nanos);
    }
  }

  /**
   * Marks the loop as asleep and returns how long it may wait. A negative result means no timeout.
   */
  private long sleepNanos() {
    asleep.set(true);
    if (stopped || !taskQueue.isEmpty()) {
      return 0;
    }
    TimerHeap.Entry next = timers.first();
    return next == null ? -1 : Math.max(0, next.dueNanos() - System.nanoTime());
  }

  private void dispatch(long token, int events) {
    Watch watch = watches[(int) token];
    // A handler earlier in this batch may have closed this watch, or put another in its slot.
    if (watch == null || watch.generation != (int) (token >>> 32) || watch.interest == 0) {
      return;
    }
    int errorEvents = events & (ERROR | HANGUP);
    int ready = errorEvents != 0 ? watch.interest | errorEvents : events & watch.interest;
    if (ready == 0) {
      return;
    }
    try {
      watch.handler.ready(ready);
    } catch (Throwable t) {
      failed("handler of descriptor " + watch.fd, t);
    }
  }

  private void runExpiredTimers() {
    long mark = timers.mark();
    TimerHeap.Entry next = timers.first();
    // A timer that another timer arms in this iteration waits for the next one, however early its
    // deadline.
    while (next instanceof Timer timer
        && timer.dueNanos() - now <= 0
        && !timers.armedSince(timer, mark)) {
      timers.cancel(timer);
      timer.expire();
      next = timers.first();
    }
  }

  private void runTasks() {
    for (int i = 0; i < MAX_TASKS_PER_ITERATION; i++) {
      Runnable task = taskQueue.poll();
      if (task == null) {
        return;
      }
      try {
        task.run();
      } catch (Throwable t) {
        failed("task", t);
      }
    }
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // only the owner writes
  private void failed(String what, Throwable t) {
    failures++;
    ThreadSupervisor.failed("loop " + name + ": a " + what, t);
    try {
      failureHandler.run();
    } catch (Throwable second) {
      ThreadSupervisor.failed("loop " + name + ": the failure handler", second);
    }
  }

  private void checkOwnerThread() {
    Thread running = owner;
    if (running != null && running != Thread.currentThread()) {
      throw new IllegalStateException(
          "loop " + name + " belongs to " + running + ": use execute() from elsewhere");
    }
  }

  /** Closes the loop's descriptors. The loop must not be running. */
  @Override
  public void close() {
    checkOwnerThread();
    if (!closed) {
      closed = true;
      epoll.close();
      wakeup.close();
    }
  }

  /** A one-shot timer that runs a task on the loop's thread. It can be armed again. */
  public final class Timer extends TimerHeap.Entry {
    private final Runnable onExpiry;

    /** Whether {@link #cancel} has been called since the task last began. */
    private boolean canceled;

    /** The backoff after the task's last failure, or 0 if its last run succeeded. */
    private long retryNanos;

    private Timer(Runnable onExpiry) {
      this.onExpiry = onExpiry;
    }

    private void expire() {
      canceled = false;
      try {
        onExpiry.run();
        retryNanos = 0;
      } catch (Throwable t) {
        retryNanos = Math.clamp(2 * retryNanos, MIN_TIMER_RETRY_NANOS, MAX_TIMER_RETRY_NANOS);
        if (!armed() && !canceled) {
          after(retryNanos);
        }
        failed("timer", t);
      }
    }

    /**
     * Arms the timer, or changes its deadline. A deadline in the past expires in the next
     * iteration.
     */
    public void at(long deadlineNanos) {
      checkOwnerThread();
      timers.arm(this, deadlineNanos);
    }

    /** Arms the timer to expire this many nanoseconds after {@link #nowNanos}. */
    public void after(long nanos) {
      at(nowNanos() + nanos);
    }

    /** Disarms the timer, even if it has expired in this iteration but has not run yet. */
    public void cancel() {
      checkOwnerThread();
      canceled = true;
      timers.cancel(this);
    }

    /** Returns whether the timer is armed. */
    public boolean armed() {
      return queued();
    }

    /** The deadline it was last armed with. */
    public long deadlineNanos() {
      return dueNanos();
    }
  }

  /** A watched descriptor. */
  public final class Watch implements AutoCloseable {
    private final int fd;
    private final int slot;
    private final int generation;
    private final FdHandler handler;
    private int interest;
    private boolean closed;

    private Watch(int fd, int slot, int generation, FdHandler handler) {
      this.fd = fd;
      this.slot = slot;
      this.generation = generation;
      this.handler = handler;
    }

    /** Sets the events to wait for. A mask of 0 also stops reports of errors and hang-ups. */
    public void interest(int wanted) {
      checkOwnerThread();
      if (wanted == interest || closed) {
        return;
      }
      long token = (long) generation << 32 | slot;
      if (wanted == 0) {
        epoll.remove(fd);
      } else if (interest == 0) {
        epoll.add(fd, wanted, token);
      } else {
        epoll.modify(fd, wanted, token);
      }
      interest = wanted;
    }

    /**
     * Closes the watch for a descriptor that the caller closes right afterward. This saves a system
     * call, because the kernel removes a closed descriptor from epoll by itself. The descriptor
     * must have no duplicates.
     */
    public void closeWithDescriptor() {
      if (!closed) {
        interest = 0;
        closed = true;
        watches[slot] = null;
        freeSlot = Math.min(freeSlot, slot);
      }
    }

    /** Stops watching the descriptor without closing it. Close the watch before the descriptor. */
    @Override
    public void close() {
      if (!closed) {
        interest(0);
        closed = true;
        watches[slot] = null;
        freeSlot = Math.min(freeSlot, slot);
      }
    }
  }
}
