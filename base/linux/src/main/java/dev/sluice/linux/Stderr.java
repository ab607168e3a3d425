package dev.sluice.linux;

/**
 * Redirects this process's standard error (file descriptor 2) to /dev/null. Unlike {@link
 * System#setErr}, this also silences the JVM and native libraries. A daemon that runs in the
 * background uses it once it has started.
 */
public final class Stderr {
  private static final int STDERR_FD = 2;
  private static final int O_WRONLY = 1;
  private static final CFunction DUP2 = Sys.bind("dup2");

  private Stderr() {}

  /**
   * Sends all further output on standard error to /dev/null, and closes the file that received it
   * before.
   */
  public static void discard() {
    String attempt = "turn standard error to /dev/null";
    int nowhere = Fd.Open.file("/dev/null", O_WRONLY, attempt);
    try {
      Sys.CallState errno = ThreadBuffers.current().errno;
      long _ = errno.orThrow(DUP2.call(errno, nowhere, STDERR_FD), "dup2", attempt);
    } finally {
      Fd.close(nowhere);
    }
  }
}
