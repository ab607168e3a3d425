package dev.sluice.sync.machine;

import dev.sluice.lvs.connection.ConnectionRecord;
import dev.sluice.lvs.connection.RecordServers;
import dev.sluice.lvs.connection.Secret;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.RecordState;
import dev.sluice.sync.codec.Message;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The records that one peer's plane sends here (docs/development/records.md), without sockets and
 * clock. It outlives the link over which we ask for them, as that plane outlives its daemon. Any
 * thread may use it.
 */
public final class RecordChannel {
  private static final long SECOND = 1_000_000_000;

  /** An older record is a replay, or of no more use. */
  static final long FRESH = 5 * SECOND;

  /** Probes come each second. */
  static final long SILENT = 5 * SECOND;

  /**
   * A handshake that began so long before the peer's last round may have been completed after it.
   */
  private static final long HANDSHAKE = SECOND;

  /** A peer without its daemon gets new clients for at most so long. */
  private static final long STRAGGLING = 10 * SECOND;

  private static final long NEVER = Long.MIN_VALUE / 2;

  private final long id;
  private final long epoch;
  private final RecordLoss loss = new RecordLoss();
  private final RecordServers servers = new RecordServers();
  private @Nullable Secret key;

  /** The following times are by the channel's clock. */
  private long askingSince = NEVER;

  private long askedAt = NEVER;
  private long roundAt = NEVER;
  private long heardAt = NEVER;
  private long connectionAt = NEVER;
  private boolean paused;
  private long director;

  /** From when on no round has followed up the records, and when the link broke. */
  private long orphanedFrom = NEVER;

  private long lostAt = NEVER;

  /**
   * Handshakes of a lost peer that nobody is going to report as established.
   *
   * @param youngest the least age of their entries
   */
  public record Orphans(Duration youngest, Duration oldest) {}

  /**
   * Opens a channel.
   *
   * @param id random and not 0, so that no record of an earlier channel is valid
   */
  public RecordChannel(long id, long nowNanos) {
    this.id = id;
    epoch = nowNanos;
  }

  /** The number that its records carry. */
  public long id() {
    return id;
  }

  /** Sets the key of its records; null: none are accepted. */
  public synchronized void key(@Nullable Secret next) {
    key = next;
  }

  /**
   * A round of the peer has ended.
   *
   * @param director the number of the peer's process
   * @param wanted whether we could take the peer's addresses
   * @return what to tell the peer now; null: nothing
   */
  public synchronized Message.@Nullable WantRecords onRound(
      long director, boolean wanted, long nowNanos) {
    long now = nowNanos - epoch;
    roundAt = now;
    if (director == this.director) {
      lostAt = NEVER; // it has lived, and reports its connections itself
    }
    this.director = lostAt == NEVER ? director : this.director;
    boolean asking = askingSince != NEVER;
    if (wanted == asking && (!wanted || now - askedAt < SECOND)) {
      return null;
    }
    askingSince = !wanted ? NEVER : asking ? askingSince : now;
    askedAt = now;
    return new Message.WantRecords(wanted ? id : 0, now);
  }

  /** The link to the peer has ended. */
  public synchronized void onLinkLost(long nowNanos) {
    if (askingSince != NEVER && lostAt == NEVER) {
      orphanedFrom = roundAt - HANDSHAKE;
      lostAt = nowNanos - epoch;
    }
    askingSince = NEVER;
    loss.reset();
  }

  /** The connection of a record that is authentic and fresh; null: it is not, or has none. */
  public synchronized @Nullable SharedConnection accept(ConnectionRecord record, long nowNanos) {
    long age = nowNanos - epoch - record.nanos();
    if (key == null || age > FRESH || age < -FRESH || !record.isSignedBy(key)) {
      return null;
    }
    heardAt = Math.max(heardAt, record.nanos());
    loss.onRecord(record.processor(), record.number(), record.nanos(), nowNanos - epoch);
    if (record.kind() != ConnectionRecord.Kind.CONNECTION) {
      paused = record.kind() == ConnectionRecord.Kind.PAUSED;
      return null;
    }
    connectionAt = Math.max(connectionAt, record.nanos());
    return record.connection((int) (Math.max(0, age) / (SECOND / 100)), servers);
  }

  /**
   * Returns once, some time after a link has ended, which handshakes are to be kept: else a
   * connection that stays silent would expire like a failed handshake. Null: none now.
   */
  public synchronized @Nullable Orphans pollOrphans(long nowNanos) {
    long now = nowNanos - epoch;
    if (lostAt == NEVER || now - lostAt < STRAGGLING) {
      return null;
    }
    lostAt = NEVER;
    // The margin is for an entry's time, which is rounded; and a running handshake is no orphan.
    long youngest = Math.max(now - connectionAt - SECOND / 10, HANDSHAKE);
    return connectionAt < orphanedFrom
        ? null
        : new Orphans(Duration.ofNanos(youngest), Duration.ofNanos(now - orphanedFrom));
  }

  /**
   * Whether records arrive.
   *
   * @param ifSilent the state if none do
   */
  public synchronized RecordState state(RecordState ifSilent, long nowNanos) {
    long now = nowNanos - epoch;
    if (askingSince == NEVER) {
      return RecordState.FINE;
    }
    if (now - Math.max(askingSince, heardAt) > SILENT) {
      return ifSilent;
    }
    if (paused && now - heardAt <= SILENT) {
      return RecordState.PAUSED;
    }
    return loss.isLossy(now) ? RecordState.LOSSY : RecordState.FINE;
  }
}
