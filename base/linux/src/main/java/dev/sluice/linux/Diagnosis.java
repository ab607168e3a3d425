package dev.sluice.linux;

/**
 * What a driver found wrong, and how to fix it. The two stay apart until they are printed.
 *
 * @param remedy empty: none is known
 */
public record Diagnosis(String fact, String remedy) {
  /** One without a known remedy. */
  public static Diagnosis of(String fact) {
    return new Diagnosis(fact, "");
  }

  /** The same, with a text before the fact. */
  public Diagnosis prefixed(String prefix) {
    return new Diagnosis(prefix + fact, remedy);
  }

  /** Both in one line, for logs and errors. */
  public String sentence() {
    return remedy.isEmpty() ? fact : fact + "; remedy: " + remedy;
  }

  @Override
  public String toString() {
    return sentence();
  }
}
