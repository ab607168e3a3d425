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
import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Real-time behaviour: scheduling class, timer slack, locked memory. Where the kernel refuses (no
 * CAP_SYS_NICE, no CAP_IPC_LOCK, no limit that permits it) the answer is false, and the caller goes
 * on with a warning.
 */
public final class RealTime {
  private static final int SCHED_RR = 2;

  /** Threads and processes that this thread starts are ordinary again. */
  private static final int SCHED_RESET_ON_FORK = 0x40000000;

  private static final int PRIO_PROCESS = 0;
  private static final int LOWEST_NICE = -20;
  private static final int PR_SET_TIMERSLACK = 29;
  private static final int MCL_CURRENT = 1;
  private static final int MCL_FUTURE = 2;
  private static final int MCL_ONFAULT = 4;

  /** {@code struct sched_param}. */
  public static final StructLayout SCHED_PARAM =
      MemoryLayout.structLayout(JAVA_INT.withName("sched_priority")).withName("sched_param");

  private static final CFunction SETSCHEDULER = Sys.bind("sched_setscheduler");
  private static final CFunction SETPRIORITY = Sys.bind("setpriority");
  private static final CFunction GETPRIORITY = Sys.bind("getpriority");
  private static final CFunction PRCTL = Sys.bind("prctl");
  private static final CFunction MLOCKALL = Sys.bind("mlockall");

  private static final CFunction SETAFFINITY = Sys.bind("sched_setaffinity");

  /** Read once: a thread with {@link #affinity} would count only its own. */
  private static final int CPUS = Runtime.getRuntime().availableProcessors();

  private RealTime() {}

  /**
   * Whether a real-time thread leaves a CPU to the others. HotSpot waits for some of its locks in
   * sleeps of a microsecond (SpinYield), which end before their holder can run. On a single CPU
   * that would stop the whole machine.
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

  /** Lets the calling platform thread run on these CPUs only, numbered from 0. */
  public static void affinity(List<Integer> cpus) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    int most = cpus.stream().mapToInt(cpu -> cpu).max().orElse(0);
    long length = (most / 64 + 1) * 8L;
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

  /** Puts a thread into SCHED_RR by its number; 0 is the calling one. */
  private static boolean roundRobin(int thread, int priority) {
    ThreadBuffers scratch = ThreadBuffers.mine();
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
   * Puts the virtual machine's threads that work while all others stand still (garbage collection,
   * safepoints) into SCHED_RR. A real-time thread waits for them, too: on a busy machine a pause of
   * 5 ms lasts 50 where they take their turn with everybody.
   *
   * @param priority 1 to 99, best below that of the threads that wait
   * @return false when not permitted, or when there are none such
   */
  public static boolean hastenPauses(int priority) {
    boolean done = false;
    try (var tasks = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
      for (Path task : tasks) {
        String name = threadName(task);
        if (name.equals("VM Thread") || name.startsWith("GC Thread#")) {
          if (!roundRobin(Integer.parseInt(task.getFileName().toString()), priority)) {
            return false;
          }
          done = true;
        }
      }
      return done;
    } catch (IOException | SyscallException e) {
      return false;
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
   * Gives every thread of this process a nice value, also those of the virtual machine; threads
   * started later inherit it. A real-time thread stops at a safepoint with all others and goes on
   * when the slowest of them has got there: on a busy machine it is no better than they are.
   *
   * @param value -20 (first) to 19
   * @return false when not permitted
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
   * Gives the calling platform thread a larger share than the other threads of this process where
   * they want the same processor: each step is worth a quarter more. Threads that it starts later
   * inherit that.
   *
   * @param steps lower nice value; negative: a smaller share
   * @return false when not permitted
   */
  public static boolean ahead(int steps) {
    // It cannot fail for the calling thread, so that -1 is a nice value.
    int now = GETPRIORITY.call(ThreadBuffers.mine().errno, PRIO_PROCESS, 0);
    return nice(0, now - steps);
  }

  /** Gives a thread a nice value; 0 is the calling one. False when not permitted. */
  static boolean nice(int thread, int value) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    int result = SETPRIORITY.call(errno, PRIO_PROCESS, thread, value);
    return result == 0 || errno.errno() == Errno.ESRCH;
  }

  /**
   * How late the kernel may make the calling thread's waits to save wake-ups; 50 microseconds
   * unless set, and without meaning for a real-time thread.
   *
   * @param nanos at least 1
   */
  public static void timerSlack(long nanos) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    int result = PRCTL.call(errno, PR_SET_TIMERSLACK, nanos);
    long _ = errno.orThrow(result, "prctl", "set the timer slack to " + nanos + " ns");
  }

  /**
   * Keeps the process's memory from being swapped out, each page from when it is first used: a JVM
   * reserves far more than it uses.
   *
   * @return false when not permitted
   */
  public static boolean lockMemory() {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    int result = MLOCKALL.call(errno, MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT);
    if (result == 0) {
      return true;
    }
    return switch (errno.errno()) {
      case Errno.EPERM, Errno.ENOMEM -> false;
      default -> throw new SyscallException("mlockall", errno.errno(), "lock memory");
    };
  }
}
