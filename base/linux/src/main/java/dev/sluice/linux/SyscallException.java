package dev.sluice.linux;

/**
 * Thrown when a system call or a netlink request fails. The message is written for the operator: it
 * names what was attempted, the call, and the errno. Callers test for expected errors with {@link
 * #is}.
 */
public final class SyscallException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int errno;

  /**
   * Creates an exception for a failed call.
   *
   * @param call the name of the C function, without parentheses
   * @param errno the positive error number
   * @param attempt the operation in the operator's words, such as "add 10.0.0.1/32 to eth0"
   */
  public SyscallException(String call, int errno, String attempt) {
    super(
        attempt
            + ": "
            + call
            + " failed with "
            + Errno.name(errno)
            + " ("
            + Errno.text(errno)
            + ")");
    this.errno = errno;
  }

  /**
   * Creates an exception whose message explains more than the errno does.
   *
   * @param details an explanation from the kernel or from sluice, such as "Device does not allow
   *     enslaving to a bridge"
   */
  public SyscallException(String call, int errno, String attempt, String details) {
    super(
        attempt
            + ": "
            + call
            + " failed with "
            + Errno.name(errno)
            + " ("
            + Errno.text(errno)
            + "): "
            + details);
    this.errno = errno;
  }

  /** The positive errno. */
  public int errno() {
    return errno;
  }

  /** Whether it failed for a shortage or a signal, so that a retry may succeed. */
  public boolean isTransient() {
    return Errno.isTransient(errno);
  }

  /** Whether it failed with this errno. */
  public boolean is(int candidate) {
    return errno == candidate;
  }
}
