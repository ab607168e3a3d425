package dev.sluice.plane.xdp.layout;

/**
 * An event that is counted in addition to the verdict. Generated from {@code verdicts.def}; do not
 * edit.
 */
public enum Event {
  /** A connection's first ACK moved it from the embryonic to the main table. */
  PROMOTED(0),
  /** A live entry gave its place to a newer connection. */
  EVICTED(1),
  /** A SYN on a closed entry was scheduled again. */
  REUSED(2),
  /** A processor waited for another that was opening the same connection. */
  WAITED(3),
  /** A packet lost data or options, or was dropped, to keep the client's address true. */
  UNTOLD(4);

  private final int number;

  Event(int number) {
    this.number = number;
  }

  /** The programs' number. */
  public int number() {
    return number;
  }

  /** The name in status and metrics. */
  public String label() {
    return name().toLowerCase(java.util.Locale.ROOT);
  }
}
