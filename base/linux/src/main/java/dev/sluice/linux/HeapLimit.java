package dev.sluice.linux;

/**
 * The size of the Java heap, and the shares of it that inputs may take. A full heap ends the
 * daemon, so each reader compares its input with a share before it does the work. The shares are
 * stated in docs/reference/limits.md.
 */
public record HeapLimit(long bytes) {
  /** The limit of this process. */
  public static final HeapLimit OF_PROCESS = new HeapLimit(Runtime.getRuntime().maxMemory());

  /**
   * What a daemon needs without any service. This includes a margin, because with 512 MB, a full
   * heap leaves too little for the JVM and the BPF maps.
   */
  private static final long BASE_BYTES = 148L << 20;

  /** Returns the share for raw input, which is copied several times while it is decoded. */
  public long inputBytes() {
    return bytes / 16;
  }

  /** Returns the share for the configuration, and for the services of all sources. */
  public long serviceBytes() {
    return Math.max(bytes / 5 * 2, bytes - BASE_BYTES);
  }

  /** Names the limit for a message. */
  public String describe() {
    return "the memory for sluice (a Java heap of " + (bytes >> 20) + " MB)";
  }
}
