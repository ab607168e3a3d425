package dev.sluice.sync.machine;

import dev.sluice.lvs.connection.Recording.Recipient;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The directors that have asked for records, each for as long as its link lasts. Any thread. */
public final class RecordRecipients {
  /** A clock that differs by less is not worth a message to the plane. */
  private static final long TOLERANCE_NANOS = 5_000_000;

  /** Clocks drift apart by less than this part of the time. */
  private static final int DRIFT = 1_000;

  /** By their links. */
  private final Map<Object, Asker> askers = new LinkedHashMap<>();

  private record Asker(long director, Recipient recipient, long sinceNanos) {}

  /** Nobody has asked yet. */
  public RecordRecipients() {}

  /**
   * Takes a request, and returns whether {@link #all} has changed.
   *
   * @param director the number of the process that asks
   */
  public synchronized boolean onRequest(
      Object link, long director, Recipient asked, long nowNanos) {
    Asker known = askers.get(link);
    if (known != null && known.recipient().channel() == asked.channel()) {
      // A request that we read late makes the other clock look slow.
      long ahead = asked.clockNanos() - known.recipient().clockNanos();
      long drift = (nowNanos - known.sinceNanos()) / DRIFT;
      if (Math.abs(ahead) < TOLERANCE_NANOS || -ahead > drift) {
        return false;
      }
    }
    askers.values().removeIf(other -> other.director() == director && !other.equals(known));
    askers.put(link, new Asker(director, asked, nowNanos));
    return true;
  }

  /** Its link has ended, or it wants no more; returns whether {@link #all} has changed. */
  public synchronized boolean remove(Object link) {
    return askers.remove(link) != null;
  }

  /** In the order in which they have first asked. */
  public synchronized List<Recipient> all() {
    return askers.values().stream().map(Asker::recipient).toList();
  }

  /** Whether the peer at the other end has asked, so that it knows records and has a plane. */
  public synchronized boolean hasAsked(ReceivingLink peer) {
    return askers.values().stream().anyMatch(asker -> asker.director() == peer.director());
  }
}
