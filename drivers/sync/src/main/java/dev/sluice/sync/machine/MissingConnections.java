package dev.sluice.sync.machine;

import dev.sluice.lvs.connection.ConnectionStore.Entered;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.SyncSnapshot.Gap;
import dev.sluice.sync.codec.Message.Round;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The connections that one peer has sent and that could not continue here. The peer does not say
 * when they expire, so only a full copy shows that none is left.
 */
final class MissingConnections {
  /** With the default timeouts, a busy connection is sent again within this time. */
  private static final long QUIET = TimeUnit.SECONDS.toNanos(180);

  private final LinkHost host;
  private final InetAddress peer;
  private final Refusals room = new Refusals();
  private final Refusals ports = new Refusals();
  private final Refusals evictions = new Refusals();
  private Round round = new Round(0, 0, 0);
  private long copiedAt;
  private int lastEviction;

  /** Whether connections have come since the last copy began, or an eviction was counted. */
  private boolean received;

  /** When one came last whose service is configured, but not in the plane; null: none did. */
  private @Nullable Long unknownAt;

  MissingConnections(LinkHost host, InetAddress peer) {
    this.host = host;
    this.peer = peer;
  }

  void onRound(Round next) {
    round = next;
    if (round.snapshot()) {
      room.onCopyBegun();
      ports.onCopyBegun();
      evictions.onCopyBegun();
      lastEviction = host.reader().lastEviction();
      received = false;
      unknownAt = null;
      host.onSnapshot(peer);
    }
  }

  /** Notes the result of a page, and returns how many have found no room. */
  int onEntered(List<SharedConnection> page, Entered result) {
    long now = host.nanos();
    boolean largeEnough = round.slots() != 0 && host.reader().slots() >= round.slots();
    int homeless = result.homeless() + (largeEnough ? 0 : result.recycled());
    room.onEntered(homeless, now);
    evictions.onEntered(result.recycled(), now);
    received |= result.taken() > 0;
    // Not result.clashed(), which leaves repetitions out.
    ports.onEntered(page.size() - result.taken() - result.unknown() - result.homeless(), now);
    if (result.unknown() > 0
        && host.missingServerUsedAt(peer) == null
        && result.unknown() > page.stream().filter(c -> c.server().removed()).count()) {
      unknownAt = now;
    }
    return homeless;
  }

  void onEnd() {
    checkEvictions();
    if (round.snapshot()) {
      room.onCopyEnded();
      ports.onCopyEnded();
      evictions.onCopyEnded();
      copiedAt = host.nanos();
    }
  }

  /**
   * Our own clients and other peers may evict this peer's connections, too. If it has stopped
   * sending, that counts only once, so that a copy follows and shows whether it still has any.
   */
  private void checkEvictions() {
    int before = lastEviction;
    lastEviction = host.reader().lastEviction();
    if (received && lastEviction != before) {
      evictions.onEntered(1, host.nanos());
      received = false;
    }
  }

  boolean wantsCopy() {
    long now = host.nanos();
    Long usedAt = serverUsedAt();
    return room.wantsCopy(now)
        || ports.wantsCopy(now)
        || (room.count() == 0 && evictions.wantsCopy(now))
        || (usedAt != null && now - usedAt >= QUIET && now - copiedAt >= QUIET);
  }

  long withoutRoom() {
    return room.count();
  }

  Gap gap() {
    if (serverUsedAt() != null) {
      return Gap.SERVERS;
    }
    if (ports.count() > 0) {
      return Gap.PORTS;
    }
    return evictions.count() > 0 ? Gap.EVICTED : Gap.NONE;
  }

  private @Nullable Long serverUsedAt() {
    return unknownAt != null ? unknownAt : host.missingServerUsedAt(peer);
  }
}
