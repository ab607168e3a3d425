package dev.sluice.announce;

/**
 * Something that has to be true of an announced address, as it stands.
 *
 * @param name {@code plane}, {@code table}, {@code quorum}, {@code connections}
 * @param text the evidence
 * @param remedy empty: there is none
 */
public record Condition(String name, Effect effect, String text, String remedy) {
  /** Without a remedy. */
  public Condition(String name, Effect effect, String text) {
    this(name, effect, text, "");
  }

  /** What a condition means for the address; the mildest first. */
  public enum Effect {
    /** It is true. */
    HOLDS,
    /** It is not known yet: no announcement begins or gets better, and none ends. */
    WAITS,
    /** Clients are served here, and others may serve them better: {@link RouteClass#DRAIN}. */
    WEAKENS,
    /** No server that is known to be alive takes new clients: {@link RouteClass#LAST}. */
    EXHAUSTS,
    /** No client is served here: the address is withdrawn at once. */
    FAILS
  }
}
