package dev.sluice.lab;

/**
 * Something that goes wrong at a pair of directors, and comes right again after a while.
 *
 * @param kind what
 * @param at which director, or which real server: 0 or 1; kinds that hit both ignore it
 * @param beginsMillis after the begin of its round
 */
record Fault(Kind kind, int at, int beginsMillis, int lastsMillis) {

  /**
   * The part that a fault touches. Two faults of one part at the same time would undo each other.
   */
  enum Part {
    NEAR_LINK,
    FAR_LINK,
    FIREWALL,
    DAEMON,
    FILE,
    OBJECTS,
    SERVER
  }

  /** The kinds of faults. */
  enum Kind {
    /** The cable to clients and servers is pulled. */
    CABLE(Part.NEAR_LINK),
    /** The cable to the NAT server is pulled. */
    FAR_CABLE(Part.FAR_LINK),
    /** The switch drops every frame; the interface does not notice. */
    SILENCE(Part.NEAR_LINK),
    /** The network interface is deleted, and another one made. */
    INTERFACE(Part.NEAR_LINK),
    FAR_INTERFACE(Part.FAR_LINK),
    /** The director hears nothing of the other one, which hears it. */
    DEAF(Part.FIREWALL),
    KILL(Part.DAEMON),
    STOP(Part.DAEMON),
    /** The daemon is there and does nothing. */
    FREEZE(Part.DAEMON),
    /** Both directors load the settings of the round. */
    RELOAD(Part.FILE),
    /** The director loads a file that breaks off in the middle. */
    BROKEN_FILE(Part.FILE),
    /** Somebody deletes the virtual addresses. */
    ADDRESSES(Part.OBJECTS),
    /** Somebody deletes the virtual routes and rules. */
    ROUTES(Part.OBJECTS),
    /** A real server dies. */
    SERVER(Part.SERVER);

    private final Part part;

    Kind(Part part) {
      this.part = part;
    }
  }

  /** Whether both would be at the same thing; a file is changed for both directors at once. */
  boolean disturbs(Fault other) {
    return kind.part == other.kind.part && (at == other.at || kind.part == Part.FILE);
  }

  /** Whether connections that were open before it are still open afterwards. */
  boolean sparesConnections() {
    return kind != Kind.SERVER;
  }

  @Override
  public String toString() {
    return "%.1f s %s %d for %.1f s".formatted(beginsMillis / 1e3, kind, at, lastsMillis / 1e3);
  }
}
