package dev.sluice.linux;

/**
 * Has a thread come back early from a system call in which the kernel looks for signals now and
 * then: bpf(2) may verify a program for seconds. Calls that only wait go on waiting (SA_RESTART).
 */
public final class SyscallInterrupter {
  /** A real-time signal that neither the daemon, the virtual machine nor the C library uses. */
  private static final int SIGNAL = 40;

  // glibc has functions of these names only since 2.30.
  private static final boolean ARM = System.getProperty("os.arch").equals("aarch64");
  static final int SYS_GETTID = ARM ? 178 : 186;
  static final int SYS_TGKILL = ARM ? 131 : 234;
  private static final CFunction SYSCALL = Sys.bind("syscall");

  static {
    // A handler has to be C: abs(3) takes a number, as it must, and does nothing.
    long nothing = Sys.bind("abs").code().address();
    long _ = Sys.bind("signal").pointer(ThreadBuffers.mine().errno, SIGNAL, nothing);
  }

  private final long process = ProcessHandle.current().pid();
  private final long thread = SYSCALL.call(ThreadBuffers.mine().errno, SYS_GETTID);

  private SyscallInterrupter() {}

  /** Breaks the calls of the calling platform thread; use it only while that thread lives. */
  public static SyscallInterrupter ofThisThread() {
    return new SyscallInterrupter();
  }

  /** Breaks the call that it is in now. libbpf tries some of them again, so once is not enough. */
  public void strike() {
    int _ = SYSCALL.call(ThreadBuffers.mine().errno, SYS_TGKILL, process, thread, SIGNAL);
  }
}
