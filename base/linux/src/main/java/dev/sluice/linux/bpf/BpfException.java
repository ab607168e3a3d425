package dev.sluice.linux.bpf;

import org.jspecify.annotations.Nullable;

/** BPF cannot be used here, or a program was refused; the message says why and what helps. */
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
