package dev.sluice.linux;

/**
 * Thrown when the running kernel lacks a feature. The message names the feature, the first Linux
 * version that has it, and the consequence for the operator. Many callers catch it and fall back,
 * for example from tcx to clsact.
 */
public final class UnsupportedKernelException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /**
   * Creates an exception for a missing feature.
   *
   * @param feature the kernel's name for the feature, such as "tcx"
   * @param minimumVersion the first kernel version that has the feature, such as "6.6"
   * @param lost the consequence for the operator, and what to do about it
   */
  public UnsupportedKernelException(String feature, String minimumVersion, String lost) {
    super("this kernel has no " + feature + " (needs Linux " + minimumVersion + "): " + lost);
  }
}
