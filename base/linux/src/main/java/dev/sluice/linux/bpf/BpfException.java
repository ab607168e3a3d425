package dev.sluice.linux.bpf;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when BPF is unavailable on this host, or when the kernel rejects a program. The message
 * gives the reason and a fix, and {@link #log} has the output of libbpf and the verifier.
 */
public final class BpfException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String log;

  /** An error with the output of the verifier or libbpf, which may be many lines. */
  public BpfException(String message, String log, @Nullable Throwable cause) {
    super(message, cause);
    this.log = log;
  }

  /** An error without a log. */
  public BpfException(String message, @Nullable Throwable cause) {
    this(message, "", cause);
  }

  /** The output of libbpf and the verifier; empty when there was none. */
  public String log() {
    return log;
  }
}
