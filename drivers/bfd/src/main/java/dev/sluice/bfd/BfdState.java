package dev.sluice.bfd;

/** The state of a session (RFC 5880 4.1). */
public enum BfdState {
  /** Held down by its administrator, which says nothing about the path. */
  ADMIN_DOWN(0, "AdminDown"),
  /** No session, or it has just failed. */
  DOWN(1, "Down"),
  /** The peer is heard, but does not say yet that it hears us. */
  INIT(2, "Init"),
  /** Both hear each other. */
  UP(3, "Up");

  private final int wire;
  private final String words;

  BfdState(int wire, String words) {
    this.wire = wire;
    this.words = words;
  }

  /** The state that the lowest two bits of a number mean. */
  public static BfdState of(int wire) {
    return switch (wire & 3) {
      case 0 -> ADMIN_DOWN;
      case 1 -> DOWN;
      case 2 -> INIT;
      default -> UP;
    };
  }

  /** The state's number in packets. */
  public int wire() {
    return wire;
  }

  /** Whether the peer is heard: Init or Up. */
  public boolean hears() {
    return this == INIT || this == UP;
  }

  /** As the RFC writes it. */
  public String words() {
    return words;
  }
}
