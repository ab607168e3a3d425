package dev.sluice.sync.machine;

import dev.sluice.sync.SyncSnapshot.Gap;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.SyncSnapshot.Way;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The state of one direction, to be read from any thread. */
final class DirectionStatus {
  private final LinkHost host;
  private Stage stage = Stage.APART;
  private String reason;
  private long connections;
  private @Nullable Long knownAt;
  private @Nullable Long scannedAt;
  private boolean wasLate;
  private long withoutRoom;
  private Gap gap = Gap.NONE;

  DirectionStatus(String reason, LinkHost host) {
    this.host = host;
    this.reason = reason;
  }

  /** Sets the stage; {@code why} it is not in step, else empty. */
  void stands(Stage now, String why) {
    synchronized (this) {
      if (stage == now && reason.equals(why)) {
        return;
      }
      stage = now;
      reason = why;
    }
    host.onChange();
  }

  /** There is no connection; what was known remains. */
  void apart(String why) {
    stands(Stage.APART, why);
  }

  void count(int more) {
    if (more > 0) {
      synchronized (this) {
        connections += more;
      }
      host.onProgress();
    }
  }

  /**
   * Sets until when the receiver knows everything, by {@link LinkHost#nanos}; null: it does not.
   *
   * @param scanned when the sender read that from its table, as far as is known here
   */
  void known(@Nullable Long until, @Nullable Long scanned) {
    boolean late;
    synchronized (this) {
      if (Objects.equals(knownAt, until)) {
        return;
      }
      knownAt = until;
      late = wasLate || isLate();
      wasLate = scanned != null && isLate();
      // The last copy goes on ageing while a new one is made.
      scannedAt = scanned == null ? scannedAt : scanned;
    }
    if (late) {
      host.onChange();
    } else {
      host.onProgress();
    }
  }

  /** Sets how many connections the receiver lacks for want of room, and why it lacks others. */
  void lacks(long count, Gap others) {
    synchronized (this) {
      if (withoutRoom == count && gap == others) {
        return;
      }
      withoutRoom = count;
      gap = others;
    }
    host.onChange();
  }

  private boolean isLate() {
    return stage == Stage.IN_STEP
        && scannedAt != null
        && host.nanos() - scannedAt > host.lagLimit();
  }

  synchronized Way way() {
    return new Way(
        stage,
        reason,
        connections,
        age(knownAt),
        age(scannedAt),
        stage == Stage.IN_STEP && (wasLate || isLate()),
        stage == Stage.APART ? 0 : withoutRoom,
        stage == Stage.APART ? Gap.NONE : gap);
  }

  private @Nullable Duration age(@Nullable Long nanos) {
    return nanos == null ? null : Duration.ofNanos(Math.max(0, host.nanos() - nanos));
  }
}
