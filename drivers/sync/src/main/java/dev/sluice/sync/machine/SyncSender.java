package dev.sluice.sync.machine;

import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.codec.Message.Have;
import dev.sluice.sync.codec.Message.Round;
import org.jspecify.annotations.Nullable;

/**
 * The sending side of synchronisation, without sockets and clock: what one receiver gets next. It
 * does not remember what was sent: the receiver says where to go on.
 *
 * <pre>
 * LISTENS  Have ...................... ASKED
 * LISTENS  NotYet .................... LISTENS
 * ASKED    a scan was made ........... SENDS, a round begins
 * SENDS    a page .................... SENDS
 * SENDS    the last page ............. LISTENS, the round ends
 * SENDS    nothing, and it spoke just now ASKED, says nothing
 * SENDS    the tables are others ..... ASKED: that round counts for nothing
 * </pre>
 */
public final class SyncSender {
  private enum State {
    LISTENS,
    ASKED,
    SENDS
  }

  private State state = State.LISTENS;
  private Have asked = Have.NOTHING;
  private Round round = new Round(0, 0, 0);

  /** When the scan of the round was made. */
  private long lookedAt;

  private @Nullable Long knownAt;

  /** When the last round ended that was sent. */
  private @Nullable Long saidAt;

  private long from;

  /** Creates a sender that has not been asked yet. */
  public SyncSender() {}

  /**
   * Handles a message of the receiver.
   *
   * @return why the connection is to be closed; null: it goes on
   */
  public @Nullable String receive(Message message) {
    return switch (message) {
      case Have have when state == State.LISTENS -> {
        asked = have;
        state = State.ASKED;
        if (have.scan() == 0) {
          knownAt = null;
        } else if (have.table() == round.table() && have.scan() == round.upTo()) {
          knownAt = lookedAt;
        }
        yield null;
      }
      case Message.NotYet _, Message.Summary _, Message.WantRecords _ -> null;
      case Message.OffersTraffic _, Message.WantTraffic _, Message.Traffic _ -> null;
      case Message.Bye(String reason) -> "it says: " + reason;
      case Message.Hello _,
          Have _,
          Round _,
          Message.Removed _,
          Message.Clock _,
          Message.Connections _,
          Message.End _ ->
          "it sent a message out of sequence";
    };
  }

  /** Whether it has been asked and not answered. */
  public boolean asked() {
    return state != State.LISTENS;
  }

  /** Whether a round has begun and not ended. */
  public boolean isSending() {
    return state == State.SENDS;
  }

  /** Begins the answer after a scan. */
  public Round begins(long table, long scan, long atNanos) {
    // If it has more than there is, it knows another table by the same number.
    boolean goesOn = asked.table() == table && asked.scan() <= scan;
    round = new Round(table, goesOn ? asked.scan() : 0, scan);
    lookedAt = atNanos;
    from = 0;
    state = State.SENDS;
    return round;
  }

  /** The round that was begun last. */
  public Round round() {
    return round;
  }

  /** The beginning of the next page; -1: there is none. */
  public long from() {
    return from;
  }

  /** A page was read; {@code next} as in {@code ConnectionStore.Page}. */
  public void read(long next) {
    from = next;
  }

  /**
   * The last page was read.
   *
   * @param empty nothing has changed
   * @return whether to send the round and its end: an empty one is sent only as a sign of life
   */
  public boolean ends(boolean empty, long atNanos) {
    Long said = saidAt;
    if (empty && !round.snapshot() && said != null && atNanos - said < Timing.SIGN_OF_LIFE) {
      state = State.ASKED;
      if (knownAt != null) {
        knownAt = lookedAt;
      }
      return false;
    }
    saidAt = atNanos;
    state = State.LISTENS;
    return true;
  }

  /**
   * The nanoseconds until a round is due, as a sign of life or for a receiver that is catching up.
   */
  long untilDue(long nowNanos) {
    return saidAt == null || knownAt == null
        ? 0
        : Math.max(0, saidAt + Timing.SIGN_OF_LIFE - nowNanos);
  }

  /** The tables were replaced while the round was read: it begins again. */
  public void lost() {
    state = State.ASKED;
  }

  /** The receiver's stage. */
  public Stage stage() {
    return knownAt == null ? Stage.SNAPSHOT : Stage.IN_STEP;
  }

  /**
   * The time up to which the receiver knows everything, on the clock of {@link #begins}; null: it
   * does not.
   */
  public @Nullable Long knownAt() {
    return knownAt;
  }
}
