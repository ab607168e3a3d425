package dev.sluice.sim.invariant;

/** Ends a run in which an invariant does not hold. */
public final class Violation extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Invariant invariant;

  /** {@code what} says what happened, in a sentence. */
  public Violation(Invariant invariant, String what) {
    super(what, null, false, false);
    this.invariant = invariant;
  }

  /** Of an exception of the code under test. */
  public Violation(RuntimeException crash) {
    super(crash.toString(), crash, false, false);
    this.invariant = Invariant.NO_CRASH;
  }

  public Invariant invariant() {
    return invariant;
  }
}
