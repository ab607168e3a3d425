package dev.sluice.config.model.forwarding;

/** A transport protocol that can be balanced, with its IP protocol number. */
public enum Protocol {
  TCP(6),
  UDP(17),
  SCTP(132);

  private final int number;

  Protocol(int number) {
    this.number = number;
  }

  /**
   * Returns the protocol with this IP protocol number.
   *
   * @throws IllegalArgumentException if that protocol cannot be balanced
   */
  public static Protocol of(int number) {
    for (Protocol p : values()) {
      if (p.number == number) {
        return p;
      }
    }
    throw new IllegalArgumentException("no protocol that is balanced has the number " + number);
  }

  /** The IP protocol number. */
  public int number() {
    return number;
  }
}
