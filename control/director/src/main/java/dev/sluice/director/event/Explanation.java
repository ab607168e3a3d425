package dev.sluice.director.event;

import dev.sluice.api.status.SymptomKind;

/**
 * The explanation of a symptom.
 *
 * @param subject the service or address that it is about
 * @param fact the observation
 * @param likely the probable cause
 * @param proof the command that shows it
 * @param remedy the command that mends it
 * @param otherwise another possible remedy; empty: none
 */
public record Explanation(
    SymptomKind kind,
    String subject,
    String fact,
    String likely,
    String proof,
    String remedy,
    String otherwise) {
  /** An explanation with a single remedy. */
  public Explanation(
      SymptomKind kind, String subject, String fact, String likely, String proof, String remedy) {
    this(kind, subject, fact, likely, proof, remedy, "");
  }

  /** The whole explanation in one line. */
  public String sentence() {
    return subject
        + ": "
        + fact
        + ". Probably "
        + likely
        + ". Proof: "
        + proof
        + ". Remedy: "
        + remedy;
  }
}
