package dev.sluice.linux.testing;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallInterceptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the system calls of one run of a {@link SyscallSweep} fail, and records their call sites
 * and descriptors. It applies to a thread inside {@link #apply}, and to all threads started from
 * there.
 */
final class SyscallFaults {
  private static final long LASTING_NANOS = 2_000_000_000L;
  private static final int LASTING_TICKS = 2;

  /** A site includes this many callers outside the module {@code linux}. */
  private static final int CALLERS = 2;

  /** The error of each call, which its manual page lists (in section 2, 3p or 7). */
  private static final Map<String, Integer> ERRORS =
      Map.ofEntries(
          Map.entry("bind", Errno.ENOBUFS),
          Map.entry("bpf", Errno.ENOMEM),
          Map.entry("connect", Errno.ENOBUFS),
          Map.entry("epoll_create1", Errno.EMFILE),
          Map.entry("epoll_ctl", Errno.ENOMEM),
          Map.entry("epoll_pwait2", Errno.EINTR),
          Map.entry("eventfd", Errno.EMFILE),
          Map.entry("fcntl", Errno.EMFILE),
          Map.entry("getsockname", Errno.ENOBUFS),
          Map.entry("getsockopt", Errno.ENOBUFS),
          Map.entry("ioctl", Errno.EINVAL),
          Map.entry("mmap", Errno.ENOMEM),
          Map.entry("mount", Errno.ENOMEM),
          Map.entry("open", Errno.EMFILE),
          Map.entry("recvfrom", Errno.ENOMEM),
          Map.entry("recvmmsg", Errno.ENOMEM),
          Map.entry("recvmsg", Errno.ENOMEM),
          Map.entry("sched_getaffinity", Errno.EINVAL),
          Map.entry("sched_setscheduler", Errno.EPERM),
          Map.entry("sendmsg", Errno.ENOBUFS),
          Map.entry("sendto", Errno.ENOBUFS),
          Map.entry("setpriority", Errno.EACCES),
          Map.entry("setsockopt", Errno.ENOMEM),
          Map.entry("socket", Errno.EMFILE),
          Map.entry("statfs", Errno.ENOMEM));

  /** The calls that cannot fail with valid arguments, or that do their work even if they fail. */
  private static final Set<String> INFALLIBLE =
      Set.of(
          "capget",
          "clock_getres",
          "clock_gettime",
          "close",
          "epoll_ctl(DEL)",
          "eventfd_read",
          "eventfd_write",
          "geteuid",
          "getpagesize",
          "getpriority",
          "getrusage",
          "malloc_trim",
          "munmap",
          "prctl",
          "vsnprintf");

  private static final Set<String> OPENING =
      Set.of("epoll_create1", "eventfd", "fcntl", "open", "socket");

  /** The commands of bpf(2) that return a descriptor. */
  private static final Set<Long> OPENING_BPF = Set.of(0L, 5L, 7L, 13L, 28L);

  private static final long SYS_BPF = System.getProperty("os.arch").equals("aarch64") ? 280 : 321;
  private static final long SYS_EPOLL_PWAIT2 = 441;
  private static final long EPOLL_CTL_DEL = 2;

  private static final InheritableThreadLocal<SyscallFaults> CURRENT =
      new InheritableThreadLocal<>();

  static {
    new Interceptor().start();
  }

  /** A place from which a step of the life cycle makes a system call. */
  record Site(String step, String function, String callers) {}

  /**
   * The n-th call from a site fails.
   *
   * @param lasting whether all other system calls then fail too, for two seconds
   */
  record Fault(Site site, int n, boolean lasting) {}

  /** The number of calls from each site. Only a run without a fault records all sites. */
  final Map<Site, Integer> calls = new ConcurrentHashMap<>();

  /** The functions for which neither an error nor the lack of one is known. */
  final Set<String> unknownFunctions = new ConcurrentSkipListSet<>();

  /** The open descriptors, each with the place that has opened it. */
  final Map<Long, String> descriptors = new ConcurrentHashMap<>();

  volatile @Nullable String step;

  private final @Nullable Fault fault;
  private volatile boolean triggered;
  private volatile long endNanos;
  private volatile int ticksLeft;

  SyscallFaults(@Nullable Fault fault) {
    this.fault = fault;
  }

  void apply(Runnable action) {
    CURRENT.set(this);
    try {
      action.run();
    } finally {
      CURRENT.remove();
    }
  }

  boolean hasTriggered() {
    return triggered;
  }

  boolean isFailing() {
    return ticksLeft > 0 && System.nanoTime() - endNanos < 0;
  }

  /** Counts a second as passed, for code that the test ticks faster than the daemon does. */
  synchronized void onTick() {
    ticksLeft = ticksLeft - 1;
  }

  /** Returns whether a message names the error of a failed call. */
  static boolean namesError(String message) {
    return ERRORS.values().stream().anyMatch(errno -> message.contains(Errno.text(errno)));
  }

  private synchronized int errorOf(String function) {
    Integer errno = ERRORS.get(function);
    if (errno == null) {
      if (!INFALLIBLE.contains(function)) {
        unknownFunctions.add(function);
      }
      return 0;
    }
    if (triggered) {
      // A signal interrupts one call, and does not last.
      return isFailing() && errno != Errno.EINTR ? errno : 0;
    }
    String current = step;
    if (current == null
        || (fault != null
            && !(fault.site.step.equals(current) && fault.site.function.equals(function)))) {
      return 0;
    }
    Site site = new Site(current, function, callers());
    int n = calls.merge(site, 1, Integer::sum);
    if (fault == null || !site.equals(fault.site) || n != fault.n) {
      return 0;
    }
    endNanos = System.nanoTime() + LASTING_NANOS;
    ticksLeft = fault.lasting ? LASTING_TICKS : 0;
    triggered = true;
    return errno;
  }

  private static String callers() {
    List<String> names = new ArrayList<>();
    int outside = 0;
    for (StackWalker.StackFrame frame : StackWalker.getInstance().walk(Stream::toList)) {
      String name = frame.getClassName();
      if (name.startsWith("dev.sluice.")
          && !name.matches(".*\\.(testing\\..*|Sys|CFunction)")
          && outside < CALLERS) {
        names.add(name.substring(name.lastIndexOf('.') + 1) + ":" + frame.getLineNumber());
        outside += name.startsWith("dev.sluice.linux.") ? 0 : 1;
      }
    }
    return String.join(" < ", names);
  }

  private static final class Interceptor extends SyscallInterceptor {
    void start() {
      install();
    }

    @Override
    protected int before(String function, long first, long second) {
      SyscallFaults faults = CURRENT.get();
      if (faults == null) {
        return 0;
      }
      if (function.equals("close")) {
        faults.descriptors.remove(first);
      }
      return faults.errorOf(name(function, first, second));
    }

    @Override
    protected void after(String function, long first, long second, long result) {
      SyscallFaults faults = CURRENT.get();
      if (faults != null
          && (int) result >= 0
          && (OPENING.contains(function)
              || (name(function, first, second).equals("bpf") && OPENING_BPF.contains(second)))) {
        faults.descriptors.put((long) (int) result, callers());
      }
    }

    private static String name(String function, long first, long second) {
      if (function.equals("syscall") && (first == SYS_BPF || first == SYS_EPOLL_PWAIT2)) {
        return first == SYS_BPF ? "bpf" : "epoll_pwait2";
      }
      return function.equals("epoll_ctl") && second == EPOLL_CTL_DEL ? "epoll_ctl(DEL)" : function;
    }
  }
}
