package dev.sluice.bfd;

/**
 * The state of a BFD session, as carried in control packets (RFC 5880 4.1). {@code BfdStateMachine}
 * lists the transitions.
 */
public enum BfdState {
  /** The administrator keeps the session down. This says nothing about the path. */
  ADMIN_DOWN(0, "AdminDown"),
  /** The session is not established yet, or has failed. */
  DOWN(1, "Down"),
  /** The peer's packets arrive, but the peer has not yet confirmed that ours do. */
  INIT(2, "Init"),
  /** Each end receives the other's packets. */
  UP(3, "Up");

  private final int wire;
  private final String label;

  BfdState(int wire, String label) {
    this.wire = wire;
    this.label = label;
  }

  /** Decodes a state from the lowest two bits of the value. */
  public static BfdState of(int wire) {
    return switch (wire & 3) {
      case 0 -> ADMIN_DOWN;
      case 1 -> DOWN;
      case 2 -> INIT;
      default -> UP;
    };
  }

  /** Returns the code that represents this state in packets. */
  public int wire() {
    return wire;
  }

  /**
   * Returns whether this is Init or Up, the states in which a session is receiving its peer's
   * packets.
   */
  public boolean isInitOrUp() {
    return this == INIT || this == UP;
  }

  /** Returns the state's name as the RFC spells it. */
  public String label() {
    return label;
  }
}
