package dev.sluice.linux.process;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Sys;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;

/**
 * Tunes scheduling for latency-sensitive threads, such as those of VRRP and BFD: real-time
 * scheduling, nice values, CPU affinity and timer slack. Most methods affect the calling thread.
 *
 * <p>If the kernel denies a setting, because CAP_SYS_NICE is missing and no resource limit permits
 * it, the method returns false, and the caller continues with a warning.
 */
public final class ThreadScheduling {
  private static final int SCHED_OTHER = 0;
  private static final int SCHED_RR = 2;

  /** A flag that keeps new threads and processes from inheriting real-time scheduling. */
  private static final int SCHED_RESET_ON_FORK = 0x40000000;

  private static final int PRIO_PROCESS = 0;
  private static final int LOWEST_NICE = -20;
  private static final int PR_SET_TIMERSLACK = 29;

  /** {@code struct sched_param}. */
  public static final StructLayout SCHED_PARAM =
      MemoryLayout.structLayout(JAVA_INT.withName("sched_priority")).withName("sched_param");

  private static final CFunction SETSCHEDULER = Sys.bind("sched_setscheduler");
  private static final CFunction GETSCHEDULER = Sys.bind("sched_getscheduler");
  private static final CFunction SETPRIORITY = Sys.bind("setpriority");
  private static final CFunction GETPRIORITY = Sys.bind("getpriority");
  private static final CFunction PRCTL = Sys.bind("prctl");
  private static final CFunction SETAFFINITY = Sys.bind("sched_setaffinity");
  private static final CFunction GETAFFINITY = Sys.bind("sched_getaffinity");

  /** The size of a mask for 8,192 CPUs, the largest number that a kernel can be built for. */
  private static final int CPU_MASK_BYTES = 1024;

  /**
   * The number of CPUs. It is read once, because a thread with an {@link #affinity} would count
   * only the CPUs that it may use.
   */
  private static final int CPUS = Runtime.getRuntime().availableProcessors();

  private ThreadScheduling() {}

  /**
   * Returns whether real-time threads are safe, which requires more than one CPU. HotSpot waits for
   * some of its locks in sleeps of one microsecond (SpinYield), which end before the lock's holder
   * can run. On a single CPU, a real-time thread that waits in this way would stall the whole host.
   */
  public static boolean isSafe() {
    return CPUS > 1;
  }

  /**
   * Gives the calling platform thread the highest priority that is not real-time.
   *
   * @return false when not permitted
   */
  public static boolean lowestNice() {
    return nice(0, LOWEST_NICE);
  }

  /** Returns the CPUs on which the calling platform thread may run. */
  public static List<Integer> affinity() {
    Sys.CallState errno = ThreadBuffers.current().errno;
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment mask = arena.allocate(CPU_MASK_BYTES, 8);
      int result = GETAFFINITY.call(errno, 0, CPU_MASK_BYTES, address(mask));
      long _ = errno.orThrow(result, "sched_getaffinity", "read the thread's CPUs");
      return BitSet.valueOf(mask.toArray(JAVA_LONG)).stream().boxed().toList();
    }
  }

  /** Lets the calling platform thread run on these CPUs only, numbered from 0. */
  public static void affinity(List<Integer> cpus) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    int maxCpu = cpus.stream().mapToInt(cpu -> cpu).max().orElse(0);
    long length = (maxCpu / 64 + 1) * 8L;
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment mask = arena.allocate(length, 8);
      for (int cpu : cpus) {
        long word = mask.get(JAVA_LONG, cpu / 64 * 8L);
        mask.set(JAVA_LONG, cpu / 64 * 8L, word | 1L << cpu);
      }
      int result = SETAFFINITY.call(errno, 0, length, address(mask));
      long _ = errno.orThrow(result, "sched_setaffinity", "run the thread on CPUs " + cpus);
    }
  }

  /**
   * Puts the calling platform thread into SCHED_RR.
   *
   * @param priority 1 to 99
   * @return false when not permitted
   */
  public static boolean roundRobin(int priority) {
    if (Thread.currentThread().isVirtual()) {
      throw new IllegalStateException("a virtual thread has no scheduling class of its own");
    }
    return roundRobin(0, priority);
  }

  /** Puts the thread with this ID into SCHED_RR. The ID 0 means the calling thread. */
  private static synchronized boolean roundRobin(int thread, int priority) {
    ThreadBuffers scratch = ThreadBuffers.current();
    MemorySegment parameter = scratch.option;
    parameter.set(JAVA_INT, 0, priority);
    int result =
        SETSCHEDULER.call(
            scratch.errno, thread, SCHED_RR | SCHED_RESET_ON_FORK, address(parameter));
    if (result == 0) {
      return true;
    }
    if (scratch.errno.errno() == Errno.EPERM) {
      return false;
    }
    throw new SyscallException(
        "sched_setscheduler",
        scratch.errno.errno(),
        "give the thread real-time priority " + priority);
  }

  /**
   * Moves the JVM's threads that do the work of stop-the-world pauses (garbage collection,
   * safepoints) into SCHED_RR. A real-time thread has to wait for them too, and on a busy host a
   * pause of 5 ms takes 50 ms if they compete with all other threads.
   *
   * @param priority 1 to 99, preferably below the priority of the threads that wait
   * @return false if this is not permitted, or if there are no such threads
   */
  public static boolean prioritizeJvmThreads(int priority) {
    List<Path> threads = pausingThreads();
    try {
      return !threads.isEmpty()
          && threads.stream()
              .allMatch(
                  task -> roundRobin(Integer.parseInt(task.getFileName().toString()), priority));
    } catch (SyscallException e) {
      return false;
    }
  }

  /**
   * Returns whether {@link #makeAllRealTime} is safe and permitted, and fits the policy and the
   * limit that the operator has chosen for the process.
   */
  public static boolean canMakeAllRealTime() {
    int self = (int) ProcessHandle.current().pid();
    return isSafe()
        && PosixSpawn.resetsPriority()
        && MemoryLock.isUnlimited("Max realtime timeout")
        && GETSCHEDULER.call(ThreadBuffers.current().errno, self) == SCHED_OTHER;
  }

  /**
   * Gives every ordinary thread the lowest real-time priority, which new threads inherit, or takes
   * it back. Threads that have chosen their policy differ by SCHED_RESET_ON_FORK, and keep it.
   *
   * @return true if no thread was left to change; until then, new ones may inherit the old policy
   */
  public static synchronized boolean makeAllRealTime(boolean on) {
    List<Path> threads = threads();
    ThreadBuffers scratch = ThreadBuffers.current();
    scratch.option.set(JAVA_INT, 0, on ? 1 : 0);
    boolean settled = !threads.isEmpty();
    for (Path task : threads) {
      int thread = Integer.parseInt(task.getFileName().toString());
      if (GETSCHEDULER.call(scratch.errno, thread) == (on ? SCHED_OTHER : SCHED_RR)) {
        settled = false;
        int _ =
            SETSCHEDULER.call(
                scratch.errno, thread, on ? SCHED_RR : SCHED_OTHER, address(scratch.option));
      }
    }
    return settled;
  }

  /** Exempts the calling thread, and what it starts, from {@link #makeAllRealTime}. */
  static synchronized void stayOrdinary() {
    if (PosixSpawn.resetsPriority()) {
      ThreadBuffers scratch = ThreadBuffers.current();
      scratch.option.set(JAVA_INT, 0, 0);
      int _ =
          SETSCHEDULER.call(
              scratch.errno, 0, SCHED_OTHER | SCHED_RESET_ON_FORK, address(scratch.option));
    }
  }

  /** Returns the folders in /proc of the JVM's threads that work while all others are paused. */
  static List<Path> pausingThreads() {
    return threads().stream()
        .filter(task -> threadName(task).matches("VM Thread|GC Thread#.*"))
        .toList();
  }

  static List<Path> threads() {
    try (Stream<Path> tasks = Files.list(Path.of("/proc/self/task"))) {
      return tasks.toList();
    } catch (IOException | UncheckedIOException e) {
      return List.of();
    }
  }

  /** Returns the name of a thread, or an empty string if it has ended since it was listed. */
  static String threadName(Path task) {
    try {
      return Files.readString(task.resolve("comm")).strip();
    } catch (IOException e) {
      return "";
    }
  }

  /**
   * Sets the nice value of every thread of this process, including the JVM's own; later threads
   * inherit it. This also helps real-time threads, because at a safepoint they must wait for the
   * slowest ordinary thread.
   *
   * @param value from -20 (highest priority) to 19
   * @return false if this is not permitted
   */
  public static boolean nice(int value) {
    try (var tasks = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
      for (Path task : tasks) {
        if (!nice(Integer.parseInt(task.getFileName().toString()), value)) {
          return false;
        }
      }
      PosixSpawn.daemonNice(value);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Lowers the nice value of the calling platform thread, so that it wins over the other threads of
   * this process. Each step gives about 25% more CPU share under contention. Threads that it starts
   * later inherit the value.
   *
   * @param steps the amount to subtract; a negative amount reduces the share
   * @return false if this is not permitted
   */
  public static boolean lowerNiceBy(int steps) {
    // getpriority cannot fail for the calling thread, so a result of -1 is a valid nice value.
    int currentNice = GETPRIORITY.call(ThreadBuffers.current().errno, PRIO_PROCESS, 0);
    return nice(0, currentNice - steps);
  }

  /**
   * Sets the nice value of the thread with this ID, where 0 means the calling thread. Returns false
   * if this is not permitted.
   */
  static boolean nice(int thread, int value) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    int result = SETPRIORITY.call(errno, PRIO_PROCESS, thread, value);
    return result == 0 || errno.errno() == Errno.ESRCH;
  }

  /**
   * Sets how much the kernel may delay the calling thread's timers in order to batch wakeups. The
   * default is 50 microseconds. The setting has no effect on a real-time thread.
   *
   * @param nanos at least 1
   */
  public static void timerSlack(long nanos) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    int result = PRCTL.call(errno, PR_SET_TIMERSLACK, nanos);
    long _ = errno.orThrow(result, "prctl", "set the timer slack to " + nanos + " ns");
  }
}
