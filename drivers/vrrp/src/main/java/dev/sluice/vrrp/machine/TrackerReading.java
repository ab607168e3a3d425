package dev.sluice.vrrp.machine;

/** The state of a tracker. */
public sealed interface TrackerReading {

  /** Nothing is known, and nobody waits for it: it neither helps nor harms. */
  record Unknown() implements TrackerReading {
    @Override
    public String words() {
      return "unknown";
    }
  }

  /**
   * The first result is awaited; an instance that tracks it without weight does not start before.
   */
  record Pending() implements TrackerReading {
    @Override
    public String words() {
      return "pending";
    }
  }

  /** Good: the script succeeds, the interface runs, enough processes are there. */
  record Up() implements TrackerReading {
    @Override
    public String words() {
      return "up";
    }
  }

  /** Bad. */
  record Down() implements TrackerReading {
    @Override
    public String words() {
      return "down";
    }
  }

  /** A killed daemon's plane forwards on, and the new daemon cannot take it over. */
  record LeftBehind() implements TrackerReading {
    @Override
    public String words() {
      return "left behind";
    }
  }

  /** The number in a file. */
  record Amount(long value) implements TrackerReading {
    @Override
    public String words() {
      return Long.toString(value);
    }
  }

  /** In a word, for tables. */
  String words();

  /** {@link Up} or {@link Down}. */
  static TrackerReading of(boolean up) {
    return up ? new Up() : new Down();
  }
}
