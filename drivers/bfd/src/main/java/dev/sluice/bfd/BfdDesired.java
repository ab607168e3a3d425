package dev.sluice.bfd;

import java.util.List;
import java.util.Set;

/**
 * The wanted sessions.
 *
 * @param callers peers that are answered without being configured
 */
public record BfdDesired(List<BfdSettings> sessions, Callers callers) {
  public BfdDesired {
    sessions = List.copyOf(sessions);
  }

  /**
   * Peers that call by themselves, and are answered in the passive role: from a subnet of the
   * interface they come in by, with TTL 255, {@link #MOST} at most.
   *
   * @param devices the interfaces; none: nobody is answered
   * @param pace the intervals and the multiplier in our packets
   */
  public record Callers(Set<String> devices, BfdSettings.Pace pace) {
    /** The most callers at a time: others are not heard. */
    public static final int MOST = 16;

    private static final Callers NONE =
        new Callers(Set.of(), BfdSettings.Pace.every(BfdSettings.SLOWEST, 3));

    public Callers {
      devices = Set.copyOf(devices);
    }

    /** No callers. */
    public static Callers none() {
      return NONE;
    }
  }

  /** These sessions and no callers. */
  public static BfdDesired of(List<BfdSettings> sessions) {
    return new BfdDesired(sessions, Callers.none());
  }
}
