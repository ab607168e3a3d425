package dev.sluice.linux;

/** Descriptor 2 of this process, which the virtual machine and libraries write to as well. */
public final class StandardError {
  private static final int NUMBER = 2;
  private static final int O_WRONLY = 1;
  private static final CFunction DUP2 = Sys.bind("dup2");

  private StandardError() {}

  /** Sends what this process writes to it from now on to /dev/null, and closes its file. */
  public static void discard() {
    String attempt = "turn standard error to /dev/null";
    int nowhere = Fd.Open.file("/dev/null", O_WRONLY, attempt);
    try {
      Sys.CallState errno = ThreadBuffers.mine().errno;
      long _ = errno.orThrow(DUP2.call(errno, nowhere, NUMBER), "dup2", attempt);
    } finally {
      Fd.close(nowhere);
    }
  }
}
