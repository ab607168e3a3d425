package dev.sluice.plane.xdp;

import static dev.sluice.plane.xdp.EventQueue.MILLI;
import static dev.sluice.plane.xdp.EventQueue.SECOND;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.SyncScope;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.ConnectionStore.InsertResult;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.lvs.connection.SyncRecord;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.machine.ConnectedReceivers;
import dev.sluice.sync.machine.ConnectionStoreReader;
import dev.sluice.sync.machine.ReceivingLink;
import dev.sluice.sync.machine.SyncLinkEnvironment;
import dev.sluice.sync.machine.SyncMessageSink;
import dev.sluice.sync.machine.SyncRecordChannel;
import dev.sluice.sync.machine.SyncTiming;
import dev.sluice.sync.machine.VersionNegotiation;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One process of a director in a {@link History}. It stands for the threads of connection sync, and
 * for the director's {@code ConnectionSyncPolicy}.
 */
final class HistoryDaemon implements SyncLinkEnvironment {
  /** Compares rules for the copies of IPVS and 0.4.0. No rule is free of findings then. */
  private static final boolean DROPS_STAMPS = Boolean.getBoolean("sluice.histories.unstamped");

  final HistoryDirector director;
  final ConnectedReceivers<SyncMessageSink> receivers = new ConnectedReceivers<>(this);
  final ReceivingLink receiver;
  final SyncRecordChannel records;
  ConnectionStoreReader.@Nullable Scan scan;
  @Nullable HistoryLink outbound;

  /** After a split brain, the loser goes on sending, and the winner resets no connection. */
  boolean lostSplitBrain;

  boolean wonSplitBrain;

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Datagram(byte[] payload, long sentAt) {}

  private final History history;
  private final EventQueue time;
  private final SyncMessage.Hello hello;
  private final ConnectionStoreReader reader = new ConnectionStoreReader(this::store, this::nanos);
  private final List<Datagram> socket = new ArrayList<>();
  private final long startedAt;
  private @Nullable HistoryLink inbound;
  private SyncScope scope = SyncScope.ALL;
  private int handovers;
  private boolean wasMaster = true;
  private boolean lossless;
  private long recordChannel;
  private long scannedAt;

  HistoryDaemon(History history, HistoryDirector director) {
    this.history = history;
    this.director = director;
    time = history.time;
    startedAt = time.now();
    hello = VersionNegotiation.createHello(time.random.nextLong());
    receiver = new ReceivingLink(this, Rig.ip(director.peer().host.address));
    records = new SyncRecordChannel(SyncRecord.newChannel(time.random.nextLong()), startedAt);
  }

  void start() {
    updateScope();
    director.configureRecords(List.of());
    connect();
    repeat(100 * MILLI, () -> Objects.requireNonNull(inbound).tick());
    repeat(SECOND, this::tick);
    repeat(50 * MILLI + time.random.nextLong(200 * MILLI), this::importRecords);
    time.after(time.random.nextLong(100 * MILLI), this::scan);
  }

  boolean runs() {
    return equals(director.daemon);
  }

  boolean sendsConnections() {
    return scope.excludedServices().isEmpty();
  }

  InetAddress address() {
    return Rig.ip(director.host.address);
  }

  private void repeat(long interval, Runnable action) {
    time.after(
        interval,
        () -> {
          if (runs()) {
            action.run();
            repeat(interval, action);
          }
        });
  }

  void connect() {
    if (runs()) {
      inbound = new HistoryLink(history, director.peer().lastDaemon(), this);
    }
  }

  void breakLink() {
    Objects.requireNonNull(inbound).close();
  }

  boolean isInSync() {
    return inbound != null && inbound.isInSync();
  }

  private void scan() {
    if (runs()) {
      reader.tick();
      // An idle scanner scans only for a heartbeat.
      if (!history.isAfterEvents() || !reader.isQuiet() || time.now() > scannedAt + SECOND / 2) {
        scannedAt = time.now();
        scan = reader.scan();
        if (outbound != null) {
          outbound.send();
        }
      }
      time.after(
          SyncTiming.scanInterval(
              0, lossless && handovers == 0 && !history.setup.has(HistorySetup.Trait.UDP)),
          this::scan);
    }
  }

  private void tick() {
    director.tick();
    SyncRecordChannel.Orphans orphans = records.pollOrphans(nanos());
    if (orphans != null) {
      time.note(() -> director + " keeps the orphans");
      director.plane().connectionStore().keepOrphans(orphans.minAge(), orphans.maxAge());
    }
  }

  /** Begins or ends a handover. They may overlap. */
  void handover(boolean begins) {
    handovers += begins ? 1 : -1;
    if (runs()) {
      time.note(() -> director + " is in " + handovers + " handovers");
      updateScope();
    }
  }

  /** A service that leaves during a handover is sent until that ends. */
  void updateScope() {
    boolean sent = sendsConnections();
    boolean sends = director.isMaster() || (handovers > 0 && sent) || lostSplitBrain;
    Set<VirtualServer.Key> excluded =
        sends ? Set.of() : Set.of(history.setup.service(), History.UDP_SERVICE);
    long takeovers = scope.takeovers() + (director.isMaster() && !wasMaster ? 1 : 0);
    wasMaster = director.isMaster();
    boolean shared = !director.isMaster() || history.setup.has(HistorySetup.Trait.BOTH_ACTIVE);
    scope = new SyncScope(excluded, excluded, takeovers, handovers > 0, Set.of(), shared, false);
    director.plane().awaitConnections(handovers > 0 || wonSplitBrain);
    importRecords();
  }

  private ConnectionStore store() {
    return scope.filter(director.plane().connectionStore());
  }

  private static List<SyncedConnection> asReceived(List<SyncedConnection> sent) {
    return DROPS_STAMPS ? sent.stream().map(RecordRig::withoutStamp).toList() : sent;
  }

  InsertResult insert(List<SyncedConnection> connections) {
    InsertResult result = store().insert(asReceived(connections));
    // The table is never full, but two ports can have the same slot.
    boolean rejects = result.portConflicts() + result.tableFull() > 0;
    for (SyncedConnection c : connections) {
      time.note(() -> director + " gets the copy " + describe(c));
      history.onCopy(c);
      director.onMessage(c);
      // No table lists an entry 10 s after its reset.
      boolean expired = c.state() == ConnectionState.CLOSE && c.idle() >= 1_000;
      if (rejects && !expired && !c.state().isTemplate() && director.entryFor(c).isEmpty()) {
        history.judge.onRejectedCopy(
            director, History.endOf(c), result.inserted() < connections.size());
      } else if (history.judge.excuseConflict(director) != null && isRejectedHandshake(c)) {
        history.judge.onRejectedCopy(director, History.endOf(c), false);
      }
    }
    return result;
  }

  /** No director reports that. Reading the table is slow, so only an excused case is looked for. */
  private boolean isRejectedHandshake(SyncedConnection c) {
    return c.state().isHandshake()
        && c.detail() instanceof SyncedConnection.LocalPort
        && director.entryFor(c).isEmpty();
  }

  void sendRecordsTo(HistoryDaemon peer, SyncMessage.SyncRecordRequest request) {
    lossless = request.lossless();
    peer.records.key(RecordRig.KEY);
    var recipient =
        new PlaneSyncSettings.Recipient(
            peer.address(),
            address(),
            History.SYNC_PORT,
            request.channel(),
            director.clockOffset(peer.startedAt),
            RecordRig.KEY);
    if (recordChannel != request.channel()) {
      recordChannel = request.channel();
      director.configureRecords(List.of(recipient));
    }
  }

  void onDatagram(byte[] payload, long sentAt) {
    socket.add(new Datagram(payload, sentAt));
    if (handovers > 0 || director.isMaster()) {
      importRecords();
    }
  }

  private void importRecords() {
    List<SyncedConnection> accepted = new ArrayList<>();
    List<Long> sentAt = new ArrayList<>();
    for (Datagram datagram : socket) {
      ByteBuffer bytes = ByteBuffer.wrap(datagram.payload);
      SyncRecord record = Objects.requireNonNull(SyncRecord.of(bytes));
      SyncedConnection c =
          SyncRecord.channelOf(bytes) == records.id() ? records.accept(record, nanos()) : null;
      if (c != null) {
        sentAt.add(datagram.sentAt);
        accepted.add(c);
      }
    }
    socket.clear();
    if (!accepted.isEmpty()) {
      var _ = store().insert(store().insertSyncRecords(asReceived(accepted), () -> 0));
    }
    for (int i = 0; i < accepted.size(); i++) {
      SyncedConnection c = accepted.get(i);
      time.note(() -> director + " gets the record " + describe(c));
      director.onMessage(c);
      long at = sentAt.get(i);
      // A record that comes after the takeover may find its slot given to a new client.
      boolean mayConflict =
          history.judge.excuseConflict(director) != null
              || (director.isMaster()
                  && history.judge.events.cutOffs.stream().anyMatch(m -> m.at() > at));
      if (!mayConflict || !isRejectedHandshake(c)) {
        history.judge.events.onRecord(History.endOf(c), at, c.stamp(), director.life());
      }
    }
  }

  private String describe(SyncedConnection c) {
    return "198.51.100.%d:%d %s at %s, idle for %d0 ms, stamp %d%s; has %s"
        .formatted(
            c.clientLow() & 0xff,
            c.clientPort(),
            c.state(),
            c.server().real(),
            c.idle(),
            c.stamp(),
            c.detail() instanceof SyncedConnection.LocalPort local
                ? ", from %s:%d to port %d"
                    .formatted(local.address().getHostAddress(), local.port(), local.serverPort())
                : "",
            director.entryFor(c).map(e -> e.state() + " at " + e.real()).orElse("no entry"));
  }

  @Override
  public SyncMessage.Hello hello() {
    return hello;
  }

  @Override
  public ConnectionStoreReader reader() {
    return reader;
  }

  @Override
  public @Nullable DirectorSummary summary() {
    return null;
  }

  @Override
  public long nanos() {
    return time.now();
  }

  @Override
  public Instant instant() {
    return Instant.EPOCH.plusNanos(nanos());
  }

  @Override
  public void onChange() {}

  @Override
  public void onProgress() {}

  @Override
  public void onEvent(SyncEvent event) {}

  @Override
  public void onSnapshotStarted(InetAddress peer) {}

  @Override
  public void onServerRemoved(InetAddress peer, SyncedConnection.Server server) {}

  @Override
  public @Nullable Long missingServerUsedAt(InetAddress peer) {
    return null;
  }
}
