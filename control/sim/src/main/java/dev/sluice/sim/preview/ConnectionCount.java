package dev.sluice.sim.preview;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** What became of the connections to one virtual address. */
public final class ConnectionCount {
  /** Connections that break for one cause within this time of each other are one {@link Break}. */
  private static final long TOGETHER_NANOS = 5_000_000_000L;

  /** The end of a connection. */
  public enum Fate {
    /** The client closed it, or it works at the end. */
    KEPT,
    RESET,
    /** The client got no answer any more. */
    LOST;

    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Connections that broke for one cause; the times are of the first and the last. */
  public record Break(long from, long until, Fate fate, int connections, String cause) {}

  private final InetAddress address;
  private final List<Break> breaks = new ArrayList<>();
  private int kept;
  private int moved;

  ConnectionCount(InetAddress address) {
    this.address = address;
  }

  void kept(boolean changedDirector) {
    kept++;
    moved += changedDirector ? 1 : 0;
  }

  void broke(long now, Fate fate, String cause) {
    for (int i = breaks.size() - 1; i >= 0; i--) {
      Break last = breaks.get(i);
      if (last.fate == fate && last.cause.equals(cause) && now - last.until <= TOGETHER_NANOS) {
        breaks.set(i, new Break(last.from, now, fate, last.connections + 1, cause));
        return;
      }
    }
    breaks.add(new Break(now, now, fate, 1, cause));
  }

  public InetAddress address() {
    return address;
  }

  public List<Break> breaks() {
    return breaks;
  }

  /** The connections that ended so. */
  public int count(Fate fate) {
    return fate == Fate.KEPT
        ? kept
        : breaks.stream().filter(b -> b.fate == fate).mapToInt(Break::connections).sum();
  }

  /** Those of the kept ones that went on at another director. */
  public int moved() {
    return moved;
  }
}
