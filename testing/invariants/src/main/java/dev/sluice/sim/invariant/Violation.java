package dev.sluice.sim.invariant;

/** Ends a run in which an invariant does not hold. */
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

  /** Of an exception, in the code under test or in the judge. */
  public Violation(RuntimeException crash) {
    super(crash.toString(), crash, false, false);
    this.invariant = thrower(crash);
    this.kind = invariant.name();
  }

  /** The innermost frame decides, except in code that both sides call. */
  private static Invariant thrower(RuntimeException crash) {
    for (StackTraceElement frame : crash.getStackTrace()) {
      String name = frame.getClassName();
      if (name.matches("dev\\.sluice\\.sim\\.(invariant|search|story|world)\\..*")) {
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
