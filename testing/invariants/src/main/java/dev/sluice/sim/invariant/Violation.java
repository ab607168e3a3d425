package dev.sluice.sim.invariant;

/**
 * The exception that ends a simulator run when an {@link Invariant} does not hold. The checkers
 * throw it, and {@code Simulator} catches it and returns it in the run's result.
 */
public final class Violation extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Invariant invariant;
  private final String kind;

  /** {@code what} says what happened, in a sentence. */
  public Violation(Invariant invariant, String what) {
    this(invariant, "", what);
  }

  /** {@code cause} tells apart the ways in which an invariant is violated. */
  Violation(Invariant invariant, String cause, String what) {
    super(what, null, false, false);
    this.kind = cause.isEmpty() ? invariant.name() : invariant + ": " + cause;
    this.invariant = invariant;
  }

  /** Wraps an exception of the code under test or of the simulator. */
  public Violation(RuntimeException crash) {
    super(crash.toString(), crash, false, false);
    this.invariant = thrower(crash);
    this.kind = invariant.name();
  }

  /**
   * Returns whether the director or the simulator is to blame for an exception. The innermost stack
   * frame decides, except in code that both sides call.
   */
  private static Invariant thrower(RuntimeException crash) {
    for (StackTraceElement frame : crash.getStackTrace()) {
      String name = frame.getClassName();
      if (name.matches("dev\\.sluice\\.sim\\.(invariant|search|scenario|world)\\..*")) {
        return Invariant.JUDGE;
      }
      if (name.matches("dev\\.sluice\\.(?!linux\\.|config\\.|sim\\.plane\\.).*")) {
        break;
      }
    }
    return Invariant.NO_CRASH;
  }

  /** The heading under which a search lists it. */
  public String kind() {
    return kind;
  }

  public Invariant invariant() {
    return invariant;
  }
}
