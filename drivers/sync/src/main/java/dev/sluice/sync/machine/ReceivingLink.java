package dev.sluice.sync.machine;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.connection.ConnectionStore.InsertResult;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.CopyAdmission;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.SyncSnapshot.Direction;
import dev.sluice.sync.SyncSnapshot.Gap;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.codec.SyncMessage.Round;
import dev.sluice.sync.machine.SyncReceiver.Next;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of the inbound link, over which this director receives one peer's connections,
 * across all reconnections. It tracks what is known about the peer, tells its caller what to do
 * next, and computes the backoff between attempts.
 *
 * <p>The peer sends its connections in <em>rounds</em>: first a full snapshot, and then only the
 * changes. It also sends a <em>summary</em> of its own state. {@link SyncReceiver} handles this
 * sequence, and its stage is APART (disconnected), SNAPSHOT (catching up) or IN_STEP (in sync).
 *
 * <p>This class has no sockets or threads, so the simulator can run it, too. Its caller ({@code
 * SyncReceiverTask} in the daemon) follows the returned {@link Step}s on one thread:
 *
 * <pre>
 * at the start, after a backoff  call onConnecting, connect, send the hello, and read
 * Read                           read a message (with the silence timeout), call onMessage
 * Insert                         insert the connections, call onInserted, and read
 * AwaitPlane                     call pollPlane until it returns another step
 * Close, or any failure          close the socket, call onClosed, which returns the backoff
 * </pre>
 *
 * <p>Other threads may call {@link #snapshot} and {@link #stop}.
 */
public final class ReceivingLink {
  private static final Step READ = new Step.Read();
  private static final Step AWAIT_PLANE = new Step.AwaitPlane();

  /**
   * Once a snapshot has taken this long, the director is notified of every batch of connections
   * immediately. The director delays a preemption until the snapshot is complete, but only for as
   * long as it sees progress.
   */
  private static final long LONG_SNAPSHOT_NANOS = SyncTiming.HEARTBEAT_INTERVAL_NANOS / 2;

  private final SyncLinkEnvironment host;
  private final InetAddress address;
  private final SyncReceiver receiver;
  private final SyncDirectionTracker status;
  private final LongAdder unknownServiceCount = new LongAdder();
  private final LongAdder tableFullCount = new LongAdder();
  private final LongAdder portClashCount = new LongAdder();
  private final MissingConnectionTracker missing;
  private volatile WallClockOffset wallClock = new WallClockOffset();
  private volatile long incarnationId;
  private volatile Contact contact =
      new Contact(/* connectAttempted= */ false, /* summary= */ null, /* absence= */ null);
  private volatile boolean stopped;
  private volatile boolean self;

  /** The name from the peer's last summary. Like the site, it is kept while the peer is absent. */
  private @Nullable String name;

  private volatile @Nullable String site;

  /** The networks of the servers in the peer's site. */
  private volatile List<Net> networks = List.of();

  private int failures;
  private Attempt attempt = new Attempt(0);

  /**
   * The fields of {@link SyncSnapshot.Peer} that describe the contact with the peer. They are
   * replaced atomically, and always after the stage has been updated.
   */
  private record Contact(
      boolean connectAttempted,
      @Nullable DirectorSummary summary,
      SyncSnapshot.@Nullable Absence absence) {}

  /** The state of one connection attempt, which is discarded when the next attempt begins. */
  private static final class Attempt {
    final long startNanos;
    final TransitDelayEstimator clock = new TransitDelayEstimator();
    boolean helloReceived;
    boolean incompatible;
    boolean self;
    SyncSnapshot.@Nullable ConnectFailure connectFailure;

    /**
     * The message that is being handled. {@code previousStage} is the stage in which it arrived.
     */
    @Nullable SyncMessage message;

    Stage previousStage = Stage.APART;

    /** When catching up began. {@code received} counts the connections that have arrived since. */
    long catchUpStartNanos;

    int received;

    /** When the last round began. */
    long roundStartNanos;

    /** When the last heartbeat was sent while waiting for the local data plane. */
    long lastHeartbeatNanos;

    Attempt(long startNanos) {
      this.startNanos = startNanos;
    }
  }

  /** The action that the caller must perform next. */
  public sealed interface Step {
    /** Read the next message. */
    record Read() implements Step {}

    /** Insert these connections into the data plane. */
    record Insert(List<SyncedConnection> connections, CopyAdmission admission) implements Step {}

    /** Read nothing until the local data plane is loaded. */
    record AwaitPlane() implements Step {}

    /**
     * Close the link.
     *
     * @param refused whether the exchange of hellos has failed, which must be reported to the
     *     operator
     */
    record Close(String reason, boolean refused) implements Step {}
  }

  /** Creates a link that has not tried to connect yet. */
  public ReceivingLink(SyncLinkEnvironment host, InetAddress address) {
    this.host = host;
    this.address = address;
    this.receiver = new SyncReceiver(host.hello());
    this.missing = new MissingConnectionTracker(host, address);
    this.status = new SyncDirectionTracker("connecting to it", host);
  }

  /** Returns the peer's address. */
  public InetAddress address() {
    return address;
  }

  /**
   * Returns whether this director itself was the last to respond at the address, which then does
   * not belong to a peer.
   */
  public boolean isSelf() {
    return self;
  }

  /** Returns the random ID of the peer's process, or 0 if the peer has not responded yet. */
  public long incarnationId() {
    return incarnationId;
  }

  /** Returns the peer's state. The outbound direction is taken from {@code receivers}. */
  public SyncSnapshot.Peer snapshot(ConnectedReceivers<?> receivers) {
    // Retry until both values are from the same moment. A peer that is in sync but has no summary
    // would be mistaken for a release that is too old.
    Contact current;
    Direction inbound;
    do {
      current = contact;
      inbound = status.snapshot();
    } while (!current.equals(contact));
    Direction outbound = receivers.outboundState(address, incarnationId);
    DirectorSummary local = host.summary();
    DirectorSummary remote = current.summary();
    boolean excluded =
        local != null && remote != null && local.syncDaemon().excludes(remote.syncDaemon());
    return new SyncSnapshot.Peer(
        address,
        current.connectAttempted(),
        excluded ? inbound.with(Gap.SYNC_DAEMON) : inbound,
        excluded ? outbound.with(Gap.SYNC_DAEMON) : outbound,
        unknownServiceCount.sum(),
        tableFullCount.sum(),
        portClashCount.sum(),
        current.summary(),
        current.absence(),
        wallClock.aheadMillis());
  }

  /**
   * Returns whether this director needs the peer's sync records (UDP reports of new connections),
   * because it could take over the peer's VIPs: it has a data plane, and both are in the same site.
   */
  public boolean wantsSyncRecords() {
    DirectorSummary remote = contact.summary();
    DirectorSummary local = host.summary();
    return remote != null
        && local != null
        && Objects.equals(remote.site(), local.site())
        && host.reader().slots() > 0;
  }

  /** Starts a new connection attempt. */
  public void onConnecting() {
    attempt = new Attempt(host.nanos());
    wallClock = new WallClockOffset();
    wallClock.onRequest(host.nanos());
  }

  /**
   * Records that the attempt is failing because of the key, in which case the peer may well be
   * alive.
   */
  public void onKeyRefused() {
    attempt.incompatible = true;
  }

  /** Records how the attempt to connect has failed. */
  public void onConnectFailed(SyncSnapshot.ConnectFailure failure) {
    attempt.connectFailure = failure;
  }

  /** Handles a message from the peer, and returns the next step. */
  public Step onMessage(SyncMessage message, SyncMessageSink transport) throws IOException {
    ConnectionAttemptExchange traffic = host.traffic();
    if (attempt.helloReceived
        && traffic != null
        && traffic.onMessage(address, message, host.nanos())) {
      return READ;
    }
    if (!attempt.helloReceived) {
      attempt.catchUpStartNanos = host.nanos();
    } else if (message instanceof SyncMessage.Clock(long nanos)) {
      attempt.clock.onClock(nanos, host.nanos());
      return READ;
    } else if (message instanceof SyncMessage.StampClock(long reading)) {
      host.reader().advanceStampClock(reading);
      return READ;
    } else if (message instanceof SyncMessage.WallClock(long millis)) {
      if (wallClock.onReading(millis, host.instant().toEpochMilli(), host.nanos())) {
        host.onChange();
      }
      return READ;
    } else if (message instanceof Round round) {
      onRound(round);
    } else if (message instanceof SyncMessage.RoundEnd) {
      onRoundEnd();
    }
    attempt.message = message;
    attempt.previousStage = receiver.stage();
    // The local table ID is needed only at the start and the end of a round. Reading it for each
    // batch of connections would mean waiting for all other readers of the table.
    Long localTableId =
        message instanceof SyncMessage.Connections ? null : host.reader().localTableId();
    return execute(receiver.onMessage(message, localTableId), transport);
  }

  private void onRound(Round round) {
    attempt.roundStartNanos = host.nanos();
    missing.onRound(round);
  }

  private void onRoundEnd() {
    missing.onRoundEnd();
    status.setMissing(missing.overflowCount(), missing.gap());
    // An incomplete round is acknowledged as "nothing", which requests a full snapshot.
    if (missing.shouldRequestSnapshot()) {
      receiver.markIncomplete();
    }
  }

  private Step execute(Next next, SyncMessageSink transport) throws IOException {
    return switch (next) {
      case Next.Read _ -> finishMessage();
      case Next.Insert(var connections) ->
          new Step.Insert(attempt.clock.addTransitDelay(connections, host.nanos()), admission());
      case Next.ServerRemoved(var server) -> {
        host.onServerRemoved(address, server);
        yield finishMessage();
      }
      case Next.SendAck(var ack) -> {
        attempt.clock.onRequest(host.nanos());
        wallClock.onRequest(host.nanos());
        transport.send(
            new SyncMessage.Ack(ack.tableId(), ack.scan(), missing.overflowCount(), missing.gap()));
        yield finishMessage();
      }
      case Next.AwaitPlane _ -> {
        status.setStage(Stage.SNAPSHOT, "nothing forwards here yet");
        publish(new Contact(true, contact.summary(), null));
        attempt.lastHeartbeatNanos = host.nanos();
        yield pollPlane(transport);
      }
      case Next.Close(String reason, boolean connectedToSelf) -> {
        attempt.incompatible = !attempt.helloReceived;
        attempt.self = connectedToSelf;
        self = connectedToSelf;
        yield new Step.Close(reason, attempt.incompatible && !self);
      }
    };
  }

  private CopyAdmission admission() {
    if (isOfOtherSite()) {
      return new CopyAdmission.OtherSite();
    }
    return missing.isInSnapshot()
        ? new CopyAdmission.Relayed(
            host.peers().stream()
                .filter(ReceivingLink::isOfOtherSite)
                .flatMap(peer -> peer.networks.stream())
                .distinct()
                .toList())
        : new CopyAdmission.OwnSite();
  }

  /** Returns whether this director and the peer have named different sites. */
  boolean isOfOtherSite() {
    DirectorSummary local = host.summary();
    String peerSite = site;
    return local != null
        && local.site() != null
        && peerSite != null
        && !peerSite.equals(local.site());
  }

  boolean sharesSiteWith(ReceivingLink other) {
    return Objects.equals(site, other.site);
  }

  boolean isConnected() {
    return contact.summary() != null;
  }

  List<Net> networks() {
    return networks;
  }

  static List<Net> networksOf(DirectorSummary summary) {
    return summary.drainStatus() == null ? List.of() : summary.drainStatus().networks();
  }

  /** Continues after {@link Step.Insert}. The result is null if no data plane is loaded. */
  public void onInserted(Step.Insert step, @Nullable InsertResult result) {
    if (result == null) {
      receiver.markIncomplete();
    } else {
      unknownServiceCount.add(result.unknownService());
      tableFullCount.add(missing.onInserted(step.connections(), result));
      status.setMissing(missing.overflowCount(), missing.gap());
      portClashCount.add(result.portConflicts());
      status.addConnections(step.connections().size());
      if (receiver.stage() == Stage.SNAPSHOT
          && host.nanos() - attempt.catchUpStartNanos > LONG_SNAPSHOT_NANOS) {
        host.onChange();
      }
    }
    attempt.received += step.connections().size();
    publishStage();
  }

  /**
   * Requests connections if the local data plane has been loaded meanwhile. Otherwise, it sends a
   * heartbeat once a second, so that the peer keeps waiting.
   */
  public Step pollPlane(SyncMessageSink transport) throws IOException {
    Long localTableId = host.reader().localTableId();
    if (localTableId != null) {
      return execute(receiver.onPlaneReady(localTableId), transport);
    }
    if (stopped) {
      return new Step.Close("synchronisation ends", false);
    }
    if (host.nanos() - attempt.lastHeartbeatNanos > SyncTiming.HEARTBEAT_INTERVAL_NANOS) {
      transport.send(new SyncMessage.NotReady());
      attempt.lastHeartbeatNanos = host.nanos();
    }
    return AWAIT_PLANE;
  }

  private Step finishMessage() {
    if (!attempt.helloReceived) {
      attempt.helloReceived = true;
      self = false;
      incarnationId = receiver.incarnationId();
      status.setStage(receiver.stage(), "");
      publish(new Contact(/* connectAttempted= */ true, /* summary= */ null, /* absence= */ null));
    } else if (attempt.message instanceof SyncMessage.Summary(var summary)) {
      publish(new Contact(true, summary, null));
      name = summary.name();
      site = summary.site();
      networks = networksOf(summary);
    } else {
      publishStage();
    }
    return READ;
  }

  private void publishStage() {
    Stage stage = receiver.stage();
    boolean peerNotReady =
        attempt.message instanceof SyncMessage.NotReady && stage != Stage.IN_STEP;
    // The times are set before the stage. Otherwise, after a long snapshot, the direction would
    // briefly appear in sync although it lags.
    if (attempt.message instanceof SyncMessage.RoundEnd && stage == Stage.IN_STEP) {
      status.setSyncedAt(host.nanos(), attempt.roundStartNanos);
    }
    status.setStage(stage, peerNotReady ? "it forwards nothing yet" : "");
    if (attempt.message instanceof SyncMessage.RoundEnd && stage != Stage.IN_STEP) {
      status.setSyncedAt(null, null);
    }
    if (stage == Stage.IN_STEP && stage != attempt.previousStage) {
      host.onEvent(createCaughtUpEvent());
    } else if (stage != attempt.previousStage) {
      attempt.catchUpStartNanos = host.nanos();
      attempt.received = 0;
    }
  }

  private SyncEvent createCaughtUpEvent() {
    if (missing.overflowCount() == 0 && missing.gap() == Gap.NONE) {
      Duration took = Duration.ofNanos(host.nanos() - attempt.catchUpStartNanos);
      return new SyncEvent.InStep(address, attempt.received, took, receiver.lastRoundWasSnapshot());
    }
    String reason =
        missing.overflowCount() == 0
            ? "this director could not take over some of them; 'sluice status' says why"
            : missing.overflowCount()
                + " did not fit into the connection table here; raise 'connections' in lvs_settings to the peer's value, and reload";
    return new SyncEvent.Warning(
        "connections of " + Addresses.text(address) + " are not in sync: " + reason);
  }

  private void publish(Contact next) {
    if (!next.equals(contact)) {
      contact = next;
      host.onChange();
    }
  }

  /**
   * Handles the end of an attempt, whether or not it led to a connection.
   *
   * @param jitter a random number from 0 to 1
   * @return the backoff until the next attempt, in nanoseconds
   */
  public long onClosed(String reason, double jitter) {
    Stage before = receiver.stage();
    receiver.onDisconnected();
    ConnectionAttemptExchange traffic = host.traffic();
    if (traffic != null) {
      traffic.onClosed(address);
    }
    status.setDisconnected(reason);
    SyncSnapshot.Absence previousAbsence = contact.absence();
    Instant since = previousAbsence == null ? host.instant() : previousAbsence.since();
    boolean connectedToSelf = attempt.self;
    var absence =
        new SyncSnapshot.Absence(
            name, site, since, attempt.incompatible, connectedToSelf, attempt.connectFailure);
    publish(new Contact(true, null, absence));
    if (!stopped && before != Stage.APART) {
      host.onEvent(new SyncEvent.PeerLost(address, reason));
    }
    boolean wasStable =
        before == Stage.IN_STEP && SyncTiming.wasStable(host.nanos() - attempt.startNanos);
    failures = wasStable ? 0 : failures + 1;
    return connectedToSelf
        ? SyncTiming.SELF_RETRY_DELAY_NANOS
        : SyncTiming.reconnectBackoff(failures, jitter);
  }

  /** Marks the peer as no longer wanted, so that the end of its link is not reported as a loss. */
  public void stop() {
    stopped = true;
  }

  /** Returns whether {@link #stop} was called. */
  public boolean isStopped() {
    return stopped;
  }
}
