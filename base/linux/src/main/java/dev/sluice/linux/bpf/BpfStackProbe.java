package dev.sluice.linux.bpf;

import static dev.sluice.linux.bpf.BpfPermissionProbe.instruction;

/**
 * Probes how the verifier counts the stack of a chain of calls. Linux 6.9 has changed that, and
 * distributions have taken the change into kernels with older numbers.
 */
public final class BpfStackProbe {

  private static final int STORE_WORD = 0x7a;
  private static final int CALL = 0x85;
  private static final int MOVE = 0xb7;
  private static final int EXIT = 0x95;
  private static final int OWN_FUNCTION = 1;
  private static final int FRAME_POINTER = 10;

  /** Two functions with 496 and 16 bytes. The limit for both is 512. */
  private static final long[] FULL_STACK = {
    instruction(STORE_WORD, FRAME_POINTER, 0, -496, 0),
    instruction(CALL, 0, OWN_FUNCTION, 0, 1),
    instruction(EXIT, 0, 0, 0, 0),
    instruction(STORE_WORD, FRAME_POINTER, 0, -16, 0),
    instruction(MOVE, 0, 0, 0, 0),
    instruction(EXIT, 0, 0, 0, 0)
  };

  private BpfStackProbe() {}

  /** Returns true only if each function's stack is rounded up to 16 bytes, and not to 32. */
  public static boolean countsInSmallSteps() {
    return BpfPermissionProbe.load(FULL_STACK) >= 0;
  }
}
