package dev.sluice.sync.codec;

import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Gap;
import dev.sluice.sync.TrafficCounts;
import java.util.List;

/**
 * A message between directors. The one that opened the TCP connection receives, the other one
 * sends:
 *
 * <pre>
 * both      Hello
 * receiver  Have                what it knows; or NotYet, until it can take something
 * sender    Round  Removed* (Clock Connections)* Clock End     what has changed since; or NotYet
 * receiver  Have  …
 * </pre>
 *
 * Between rounds the sender may say a {@link Summary}.
 */
public sealed interface Message {
  /**
   * The first word of both.
   *
   * @param version the newest that it speaks
   * @param oldest the oldest that it speaks
   * @param director a random number for as long as its process lives
   */
  record Hello(int version, int oldest, long director) implements Message {}

  /**
   * The receiver has everything up to a scan.
   *
   * @param table the table that was scanned; see {@code ConnectionStore.table()}
   * @param scan 0: it has nothing
   * @param withoutRoom except for so many connections; older versions neither send nor read it
   * @param gap and except for these; likewise
   */
  record Have(long table, long scan, long withoutRoom, Gap gap) implements Message {
    /** It has nothing. */
    public static final Have NOTHING = new Have(0, 0);

    /** Of a receiver that has taken all. */
    public Have(long table, long scan) {
      this(table, scan, 0, Gap.NONE);
    }
  }

  /**
   * The receiver asks the sender's plane for records of new connections, before a {@link Have}.
   * Earlier releases skip it.
   *
   * @param channel the number that they carry; 0: it wants none any more
   * @param nanos the channel's clock now
   */
  record WantRecords(long channel, long nanos) implements Message {}

  /** A sign of life of a director that does not forward yet. */
  record NotYet() implements Message {}

  /**
   * The following messages, up to {@link End}, are the changes after a scan.
   *
   * @param after 0: everything follows, not only changes
   * @param upTo the scan that the receiver has everything of afterwards
   * @param slots the size of the sender's table; 0: unknown, as from older versions
   */
  record Round(long table, long after, long upTo, long slots) implements Message {
    /** From a table of unknown size. */
    public Round(long table, long after, long upTo) {
      this(table, after, upTo, 0);
    }

    /** Whether everything follows, and not only changes. */
    public boolean snapshot() {
      return after == 0;
    }
  }

  /**
   * The sender's clock. The idle times of the following {@link Connections} count from that moment.
   * It also comes before {@link End}, so that the receiver can compare clocks while nothing
   * changes. Earlier releases neither send nor read it.
   */
  record Clock(long nanos) implements Message {}

  /** Some connections of a round. */
  record Connections(List<SharedConnection> connections) implements Message {
    public Connections {
      connections = List.copyOf(connections);
    }
  }

  /** The sender no longer uses a server: a receiver without it lacks nothing. */
  record Removed(SharedConnection.Server server) implements Message {}

  /** The round is complete. */
  record End() implements Message {}

  /** What the sender says of itself, when that has changed. The first releases say nothing. */
  record Summary(DirectorSummary director) implements Message {}

  /**
   * Between rounds, a sender says that it can send {@link Traffic}. Earlier releases skip this
   * message and the next two.
   */
  record OffersTraffic() implements Message {}

  /**
   * A sender asks the receiver for its {@link Traffic}. The answer comes on the connection of the
   * other direction, because only a sender may speak at any time.
   */
  record WantTraffic() implements Message {}

  /** The sender's recent connection attempts. */
  record Traffic(TrafficCounts counts) implements Message {}

  /**
   * The last word, before the connection is closed.
   *
   * @param reason for people
   */
  record Bye(String reason) implements Message {}
}
