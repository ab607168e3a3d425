package dev.sluice.api;

import java.util.Optional;

/**
 * The remedy of a fault stands behind it in the same sentence, so that logs and JSON have both:
 * {@code FACT; remedy: REMEDY}. Screens show them on two lines.
 */
public final class Remedy {
  private static final String MARK = "; remedy: ";

  private Remedy() {}

  /** The fact alone. */
  public static String cut(String sentence) {
    int at = sentence.indexOf(MARK);
    return at < 0 ? sentence : sentence.substring(0, at);
  }

  /** The remedy alone; empty: the sentence has none. */
  public static Optional<String> in(String sentence) {
    int at = sentence.indexOf(MARK);
    return at < 0 ? Optional.empty() : Optional.of(sentence.substring(at + MARK.length()));
  }

  /** The sentence with its remedy. */
  public static String with(String fact, Optional<String> remedy) {
    return fact + remedy.map(r -> MARK + r).orElse("");
  }
}
