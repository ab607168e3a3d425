package dev.sluice.vrrp.machine;

/**
 * The current state of something that an instance tracks, such as a script, an interface, a file or
 * the data plane. {@link TrackerRules} turns a reading into a change of the instance's priority, or
 * into a fault.
 */
public sealed interface TrackerReading {

  /** Nothing is known, and no result is awaited. The tracker has no effect. */
  record Unknown() implements TrackerReading {
    @Override
    public String description() {
      return "unknown";
    }
  }

  /**
   * The first result is awaited. An instance that uses the tracker without a weight does not start
   * until then.
   */
  record Pending() implements TrackerReading {
    @Override
    public String description() {
      return "pending";
    }
  }

  /**
   * The tracked thing is healthy: for example, the script succeeds, the interface is running, or
   * enough processes exist.
   */
  record Up() implements TrackerReading {
    @Override
    public String description() {
      return "up";
    }
  }

  /** The tracked thing has failed. */
  record Down() implements TrackerReading {
    @Override
    public String description() {
      return "down";
    }
  }

  /**
   * The data plane (the kernel's forwarding code) of a killed daemon is still forwarding, but the
   * new daemon cannot take control of it. The instance gets priority 1.
   */
  record LeftBehind() implements TrackerReading {
    @Override
    public String description() {
      return "left behind";
    }
  }

  /** The number in a tracked file. */
  record FileValue(long value) implements TrackerReading {
    @Override
    public String description() {
      return Long.toString(value);
    }
  }

  /** Returns a short text for tables. */
  String description();

  /** Returns {@link Up} or {@link Down}. */
  static TrackerReading of(boolean up) {
    return up ? new Up() : new Down();
  }
}
