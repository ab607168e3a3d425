package dev.sluice.sim.preview;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The tally of the connections to one VIP in a run of {@code sluice simulate}: how many survived,
 * how many of those moved to another director, and when and why the others broke. {@link
 * ConnectionSurvivalTracker} fills it during the run, and the command prints it.
 */
public final class VipConnectionTally {
  /** Connections that break for one cause within this time of each other are one {@link Break}. */
  private static final long TOGETHER_NANOS = 5_000_000_000L;

  /** How a connection ended. The constants' names appear in the command's text and JSON output. */
  public enum EndState {
    /** The client closed the connection, or it still works at the end of the run. */
    KEPT,
    RESET,
    /** The client stopped getting replies. */
    LOST;

    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * A group of connections that broke for one cause. {@code from} and {@code until} are the times
   * of the first and the last break.
   */
  public record Break(long from, long until, EndState endState, int connections, String cause) {}

  private final InetAddress address;
  private final List<Break> breaks = new ArrayList<>();
  private int kept;
  private int moved;

  VipConnectionTally(InetAddress address) {
    this.address = address;
  }

  void kept(boolean changedDirector) {
    kept++;
    moved += changedDirector ? 1 : 0;
  }

  void broke(long now, EndState endState, String cause) {
    for (int i = breaks.size() - 1; i >= 0; i--) {
      Break last = breaks.get(i);
      if (last.endState == endState
          && last.cause.equals(cause)
          && now - last.until <= TOGETHER_NANOS) {
        breaks.set(i, new Break(last.from, now, endState, last.connections + 1, cause));
        return;
      }
    }
    breaks.add(new Break(now, now, endState, 1, cause));
  }

  public InetAddress address() {
    return address;
  }

  public List<Break> breaks() {
    return breaks;
  }

  /** Returns the number of connections that ended in this way. */
  public int count(EndState endState) {
    return endState == EndState.KEPT
        ? kept
        : breaks.stream().filter(b -> b.endState == endState).mapToInt(Break::connections).sum();
  }

  /** Returns how many of the kept connections continued on another director. */
  public int moved() {
    return moved;
  }
}
