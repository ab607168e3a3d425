package dev.sluice.linux;

/**
 * A problem that a part of sluice has found, together with the fix to suggest to the operator. The
 * two texts stay separate until they are printed.
 *
 * @param fact what is wrong
 * @param remedy how to fix it, or an empty string if no fix is known
 */
public record Diagnosis(String fact, String remedy) {
  /** Creates a diagnosis without a known remedy. */
  public static Diagnosis of(String fact) {
    return new Diagnosis(fact, "");
  }

  /** Returns a copy with a prefix before the fact. */
  public Diagnosis prefixed(String prefix) {
    return new Diagnosis(prefix + fact, remedy);
  }

  /** Returns the fact and the remedy in one line, for logs and errors. */
  public String sentence() {
    return remedy.isEmpty() ? fact : fact + "; remedy: " + remedy;
  }

  @Override
  public String toString() {
    return sentence();
  }
}
