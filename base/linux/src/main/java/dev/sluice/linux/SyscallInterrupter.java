package dev.sluice.linux;

/**
 * Interrupts a thread's long-running system call by sending a signal to that thread. The daemon
 * uses it to abandon the loading of the data plane, because bpf(2) may spend seconds verifying a
 * program, and {@link Thread#interrupt} does not reach native code.
 *
 * <p>It affects only calls in which the kernel checks for signals while it works. Calls that merely
 * wait are restarted (SA_RESTART) and keep waiting. The target thread creates the interrupter, and
 * another thread calls {@link #interrupt}.
 */
public final class SyscallInterrupter {
  /** A real-time signal that neither the daemon, the virtual machine nor the C library uses. */
  private static final int SIGNAL = 40;

  // Selects the system call numbers below. gettid and tgkill are called by number, because glibc
  // has wrappers for them only since 2.30.
  private static final boolean IS_ARM64 = System.getProperty("os.arch").equals("aarch64");
  static final int SYS_GETTID = IS_ARM64 ? 178 : 186;
  static final int SYS_TGKILL = IS_ARM64 ? 131 : 234;
  private static final CFunction SYSCALL = Sys.bind("syscall");

  static {
    // A signal handler must be a C function. abs(3) fits: it takes one int and has no side effects.
    long nothing = Sys.bind("abs").code().address();
    long _ = Sys.bind("signal").pointer(ThreadBuffers.current().errno, SIGNAL, nothing);
  }

  private final long process = ProcessHandle.current().pid();
  private final long thread = SYSCALL.call(ThreadBuffers.current().errno, SYS_GETTID);

  private SyscallInterrupter() {}

  /**
   * Creates an interrupter for the calling platform thread. Use it only while that thread is alive.
   */
  public static SyscallInterrupter ofThisThread() {
    return new SyscallInterrupter();
  }

  /**
   * Interrupts the system call that the target thread is in. libbpf retries some calls, so the
   * caller has to repeat this.
   */
  public void interrupt() {
    int _ = SYSCALL.call(ThreadBuffers.current().errno, SYS_TGKILL, process, thread, SIGNAL);
  }
}
