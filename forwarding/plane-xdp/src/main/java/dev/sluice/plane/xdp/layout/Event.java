package dev.sluice.plane.xdp.layout;

/**
 * Generated from {@code verdicts.def}: the events that the BPF programs count in addition to a
 * packet's {@link Verdict}, such as the eviction of a connection entry. Do not edit the constants
 * here.
 */
public enum Event {
  /** A connection's first ACK moved its entry from the embryonic table to the main table. */
  PROMOTED(0),
  /** A live connection entry was replaced by a newer connection. */
  EVICTED(1),
  /** A SYN matched a closed connection's entry, and was scheduled as a new connection. */
  REUSED(2),
  /** A CPU waited for another CPU that was opening the same connection. */
  WAITED(3),
  /**
   * A packet lost data or options, or was dropped, so that the server cannot receive a false client
   * address.
   */
  UNTOLD(4);

  private final int number;

  Event(int number) {
    this.number = number;
  }

  /** Returns the number by which the BPF programs know this event. */
  public int number() {
    return number;
  }

  /** Returns the event's name in status output and metrics. */
  public String label() {
    return name().toLowerCase(java.util.Locale.ROOT);
  }
}
