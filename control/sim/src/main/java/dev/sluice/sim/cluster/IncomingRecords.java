package dev.sluice.sim.cluster;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.machine.RecordChannel;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The records of one peer's plane: a {@link RecordChannel} and its socket, without signatures. */
final class IncomingRecords {
  private static final long PACE = 10 * Scheduler.MILLI;
  private static final long FRESH = 5 * Scheduler.SECOND;
  private static final long HANDSHAKE = Scheduler.SECOND;
  private static final long STRAGGLING = 10 * Scheduler.SECOND;

  private final SyncThread sync;
  private final Cluster cluster;
  private final Scheduler.Timer orphans;

  /** Stands for the key of the last link; 0: there was none. */
  private long channel;

  /** The numbers of the peer's process on the last link, and on the one that was lost. */
  private long director;

  private long lostDirector;
  private boolean asking;
  private long roundAt;
  private long recordAt;
  private long orphanedFrom = Scheduler.NEVER;

  IncomingRecords(SyncThread sync) {
    this.sync = sync;
    this.cluster = sync.machine.cluster;
    this.orphans = sync.thread.timer(this::adoptOrphans);
  }

  /** Sends a record from a plane; the daemon there need not run. */
  static void send(Machine from, Machine to, long channel, SharedConnection record) {
    Cluster cluster = from.cluster;
    long sentAt = cluster.now();
    if (!cluster.carriesRecords(from, to)) {
      return;
    }
    cluster.transmitRecord(() -> {
      Daemon daemon = to.daemon();
      IncomingRecords records = daemon == null ? null : daemon.sync.records(channel);
      if (records != null) {
        records.arrive(record, sentAt);
      }
    });
  }

  long channel() {
    return channel;
  }

  /** The peer has answered on a new link, so records of the last one are no longer valid. */
  void onGreeted(long process) {
    director = process;
    channel = cluster.nextChannel();
  }

  /** A round has ended; returns what to tell the peer, or null. */
  Message.@Nullable WantRecords onRound(boolean wanted) {
    roundAt = cluster.now();
    if (director == lostDirector) {
      // It has lived, and reports its connections itself.
      orphanedFrom = Scheduler.NEVER;
      orphans.cancel();
    }
    if (wanted == asking) {
      return null;
    }
    asking = wanted;
    return new Message.WantRecords(wanted ? channel : 0, 0);
  }

  void onLinkLost() {
    if (asking && orphanedFrom == Scheduler.NEVER) {
      lostDirector = director;
      orphanedFrom = roundAt - HANDSHAKE;
      orphans.set(cluster.now() + STRAGGLING);
    }
    asking = false;
  }

  private void arrive(SharedConnection record, long sentAt) {
    cluster.observer.recordArrived(sync.machine, record);
    cluster.scheduler.after(
        cluster.recordDelay(PACE), () -> sync.thread.run(() -> accept(record, sentAt)));
  }

  private void accept(SharedConnection c, long sentAt) {
    long age = cluster.now() - sentAt;
    if (age > FRESH) {
      cluster.observer.recordRead(sync.machine, c, false);
      return;
    }
    recordAt = Math.max(recordAt, sentAt);
    int idle = (int) (age / (Scheduler.SECOND / 100));
    var aged =
        new SharedConnection(
            c.server(), c.clientHigh(), c.clientLow(), c.clientPort(), c.state(), idle, null);
    sync.daemon.director.thread.post(
        () -> cluster.observer.recordRead(sync.machine, c, sync.enterRecord(aged)));
  }

  /** Nobody is going to report the lost peer's last handshakes as established. */
  private void adoptOrphans() {
    long now = cluster.now();
    var youngest = Duration.ofNanos(Math.max(now - recordAt - Scheduler.SECOND / 10, HANDSHAKE));
    var oldest = Duration.ofNanos(now - orphanedFrom);
    if (recordAt >= orphanedFrom) {
      sync.daemon.director.thread.post(() -> {
        ConnectionStore store = sync.daemon.director.plane().connections();
        if (store != null) {
          store.keepOrphans(youngest, oldest);
        }
      });
    }
    orphanedFrom = Scheduler.NEVER;
  }
}
