package dev.sluice.sim.cluster;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.machine.SyncRecordChannel;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the reception of sync records from one peer. A sync record describes one new
 * connection, and the peer's data plane sends it in a datagram without waiting for the next scan of
 * its table.
 *
 * <p>This class stands in for the real {@link SyncRecordChannel} and its socket, without
 * signatures. It requests the records, delays them, discards old ones, and inserts the others into
 * the local plane. When the peer is lost, it keeps that peer's last handshakes alive. It runs on
 * the simulated {@link SimulatedSyncThread}.
 */
final class InboundSyncRecords {
  private static final long MAX_READ_DELAY_NANOS = 10 * DiscreteEventScheduler.MILLI;
  private static final long MAX_RECORD_AGE_NANOS = 5 * DiscreteEventScheduler.SECOND;
  private static final long HANDSHAKE_NANOS = DiscreteEventScheduler.SECOND;
  private static final long ORPHAN_DELAY_NANOS = 10 * DiscreteEventScheduler.SECOND;

  private final SimulatedSyncThread sync;
  private final SimulatedCluster cluster;
  private final DiscreteEventScheduler.Timer orphanTimer;

  /**
   * The channel number, which stands in for the key of the last sync link. It is 0 if there has
   * been no link.
   */
  private long channel;

  /**
   * The ID of the peer's daemon process on the latest sync link. The next field holds the ID from
   * the link that was lost.
   */
  private long peerProcessId;

  private long lostPeerProcessId;
  private boolean recordsRequested;
  private long lastRoundAt;
  private long lastRecordSentAt;

  /**
   * The time from which the lost peer's handshakes may be unreported, or {@code NEVER} if no peer
   * is lost.
   */
  private long orphanedFrom = DiscreteEventScheduler.NEVER;

  InboundSyncRecords(SimulatedSyncThread sync) {
    this.sync = sync;
    this.cluster = sync.host.cluster;
    this.orphanTimer = sync.thread.timer(this::adoptOrphans);
  }

  /**
   * Sends a sync record from one host's data plane to a peer. This works even if the sender's
   * daemon is not running.
   */
  static void send(SimulatedHost from, SimulatedHost to, long channel, SyncedConnection record) {
    SimulatedCluster cluster = from.cluster;
    long sentAt = cluster.now();
    if (!cluster.canDeliverSyncRecords(from, to)) {
      return;
    }
    cluster.transmitRecord(() -> {
      SimulatedDaemon daemon = to.daemon();
      InboundSyncRecords records = daemon == null ? null : daemon.sync.records(channel);
      if (records != null) {
        records.arrive(record, sentAt);
      }
    });
  }

  long channel() {
    return channel;
  }

  /**
   * Called when the peer has responded on a new sync link. Starts a new channel, so that records of
   * the previous link are no longer accepted.
   */
  void onGreeted(long process) {
    peerProcessId = process;
    channel = cluster.nextChannel();
  }

  /**
   * Called when the peer has finished a round of updates. Returns the message that starts or stops
   * its sync records, or null if nothing changes.
   */
  SyncMessage.@Nullable SyncRecordRequest onRound(boolean wanted) {
    lastRoundAt = cluster.now();
    if (peerProcessId == lostPeerProcessId) {
      // The same peer process is back, and will report its connections itself.
      orphanedFrom = DiscreteEventScheduler.NEVER;
      orphanTimer.cancel();
    }
    if (wanted == recordsRequested) {
      return null;
    }
    recordsRequested = wanted;
    return new SyncMessage.SyncRecordRequest(wanted ? channel : 0, 0, /* lossless= */ false);
  }

  void onLinkLost() {
    if (recordsRequested && orphanedFrom == DiscreteEventScheduler.NEVER) {
      lostPeerProcessId = peerProcessId;
      orphanedFrom = lastRoundAt - HANDSHAKE_NANOS;
      orphanTimer.set(cluster.now() + ORPHAN_DELAY_NANOS);
    }
    recordsRequested = false;
  }

  private void arrive(SyncedConnection record, long sentAt) {
    cluster.observer.recordArrived(sync.host, record);
    cluster.scheduler.after(
        cluster.recordDelay(MAX_READ_DELAY_NANOS),
        () -> sync.thread.run(() -> accept(record, sentAt)));
  }

  private void accept(SyncedConnection c, long sentAt) {
    long age = cluster.now() - sentAt;
    if (age > MAX_RECORD_AGE_NANOS) {
      cluster.observer.recordRead(sync.host, c, false);
      return;
    }
    lastRecordSentAt = Math.max(lastRecordSentAt, sentAt);
    int idle = (int) (age / (DiscreteEventScheduler.SECOND / 100));
    var aged =
        new SyncedConnection(
            c.server(), c.clientHigh(), c.clientLow(), c.clientPort(), c.state(), idle, null);
    sync.daemon.director.thread.post(
        () -> cluster.observer.recordRead(sync.host, c, sync.insertSyncRecord(aged)));
  }

  /**
   * Keeps the lost peer's last handshakes (the orphans) from expiring, because that peer will never
   * report them as established.
   */
  private void adoptOrphans() {
    long now = cluster.now();
    var youngest =
        Duration.ofNanos(
            Math.max(now - lastRecordSentAt - DiscreteEventScheduler.SECOND / 10, HANDSHAKE_NANOS));
    var oldest = Duration.ofNanos(now - orphanedFrom);
    if (lastRecordSentAt >= orphanedFrom) {
      sync.daemon.director.thread.post(() -> {
        ConnectionStore store = sync.daemon.director.plane().connections();
        if (store != null) {
          store.keepOrphans(youngest, oldest);
        }
      });
    }
    orphanedFrom = DiscreteEventScheduler.NEVER;
  }
}
