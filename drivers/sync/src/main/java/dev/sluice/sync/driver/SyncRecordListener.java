package dev.sluice.sync.driver;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.process.ThreadScheduling;
import dev.sluice.linux.socket.DatagramBatch;
import dev.sluice.linux.socket.RawIpSocket.Family;
import dev.sluice.linux.socket.UdpSocket;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.lvs.connection.SyncRecord;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.SyncRecordState;
import dev.sluice.sync.machine.SyncRecordChannel;
import dev.sluice.sync.machine.SyncTiming;
import java.lang.foreign.Arena;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Receives the peers' sync records, and inserts their connections into the data plane
 * (docs/development/records.md). A sync record is a signed UDP report of one new connection. A
 * peer's data plane sends it at once, whereas the TCP sync link reports the connection only after
 * the next periodic scan of the connection table.
 *
 * <p>Once a second, the listener also updates each peer's {@link SyncRecordState}, and tells the
 * local data plane which peers get its records. {@link SyncDriver} creates the listener. It runs an
 * event loop on its own thread, with real-time priority where that is permitted. Its non-private
 * methods may be called from any thread.
 */
final class SyncRecordListener {
  /**
   * The size of the socket's receive buffer. At ordinary rates, it holds the records of a few
   * seconds during which this process stalls.
   */
  private static final int BUFFER_BYTES = 8 << 20;

  /** The number of records that one system call reads, and that are inserted together. */
  private static final int BATCH_SIZE = 256;

  /** The minimum interval between iterations of the event loop under load. */
  private static final long MIN_ITERATION_INTERVAL_NANOS = 10_000_000;

  private static final int MAX_BURST_ITERATIONS = 4;

  /**
   * The time limit for one iteration. Anybody can send datagrams, so a flood must not keep a
   * real-time thread busy all the time.
   */
  private static final long MAX_ITERATION_NANOS = MIN_ITERATION_INTERVAL_NANOS / 2;

  /**
   * The delay after an iteration, unless records are urgent. It lets records accumulate, because
   * one wake-up costs as much as many records.
   */
  private static final long MAX_BATCHING_DELAY_NANOS = 250_000_000;

  private static final long MIN_BATCHING_DELAY_NANOS = 50_000_000;

  /** The delay shrinks so that about this many records wait, which a takeover imports in time. */
  private static final int MAX_WAITING_RECORDS = 1_000;

  /** How long a takeover may wait for the import. The plane's own wait covers what comes later. */
  private static final long IMPORT_TIMEOUT_NANOS = 10_000_000;

  /** Below VRRP and BFD, and above the priority that all threads have while memory is short. */
  private static final int REAL_TIME_PRIORITY = 2;

  final int port;
  private final SyncDriverContext context;
  private final @Nullable InetAddress bindAddress;
  private final EventLoop loop = EventLoop.open("records");
  private final EventLoop.Timer timer = loop.timer(this::tick);
  private final Map<Family, UdpSocket> sockets = new EnumMap<>(Family.class);
  private volatile List<SyncReceiverTask> peers = List.of();
  private volatile Map<InetAddress, SyncRecordState> states = Map.of();
  private @Nullable DatagramBatch datagrams;

  /** The listener's thread while it lets records accumulate, and otherwise null. */
  private volatile @Nullable Thread batching;

  private volatile long takeoverNanos = System.nanoTime();
  private long batchingDelayNanos = MAX_BATCHING_DELAY_NANOS;
  private long recordsSinceDelay;

  /**
   * Starts the listener's thread.
   *
   * @param bindAddress the address to listen on, or null for all addresses
   */
  SyncRecordListener(SyncDriverContext context, @Nullable InetAddress bindAddress, int port) {
    this.context = context;
    this.bindAddress = bindAddress;
    this.port = port;
    SyncDriverContext.startThread("records", this::run);
  }

  /** Sets the peers whose records are accepted. */
  void peers(List<SyncReceiverTask> next) {
    peers = next;
    wake();
  }

  /** Schedules an immediate update, because the recipients or the keys have changed. */
  void wake() {
    loop.execute(this::tick);
  }

  /** Ends the batching delay, and waits briefly until the accumulated records are imported. */
  void importNow() {
    takeoverNanos = System.nanoTime();
    Thread parked = batching;
    if (parked != null) {
      var imported = new CountDownLatch(1);
      loop.execute(() -> {
        receive();
        imported.countDown();
      });
      LockSupport.unpark(parked);
      try {
        boolean _ = imported.await(IMPORT_TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Returns the state of each peer whose records do not arrive properly. */
  Map<InetAddress, SyncRecordState> states() {
    return states;
  }

  private void run() {
    // Without a raised priority, records would queue for seconds on a busy host, and a takeover
    // would reset their clients.
    boolean _ =
        (ThreadScheduling.isSafe() && ThreadScheduling.roundRobin(REAL_TIME_PRIORITY))
            || ThreadScheduling.lowestNice();
    try (Arena arena = Arena.ofConfined()) {
      // The extra byte makes a datagram that is too long for a record recognizable.
      datagrams = new DatagramBatch(arena, BATCH_SIZE, SyncRecord.BYTES + 1);
      loop.rateLimit(MAX_BURST_ITERATIONS, MIN_ITERATION_INTERVAL_NANOS);
      loop.runSupervised();
    } finally {
      loop.close();
      sockets.values().forEach(UdpSocket::close);
    }
  }

  private void tick() {
    timer.after(SyncTiming.HEARTBEAT_INTERVAL_NANOS);
    Map<InetAddress, SyncRecordState> next = new HashMap<>();
    for (SyncReceiverTask peer : peers) {
      InetAddress address = peer.receiving.address();
      // Choose the explanation in case no records arrive. A peer that has requested our records can
      // send records too, so something must be blocking them.
      SyncRecordState stateIfSilent =
          !ensureListening(address instanceof Inet4Address ? Family.IPV4 : Family.IPV6)
              ? SyncRecordState.NO_SOCKET
              : context.recipients.hasRequested(peer.receiving)
                  ? SyncRecordState.BLOCKED
                  : SyncRecordState.NOT_SENT;
      SyncRecordState state = peer.records.state(stateIfSilent, System.nanoTime());
      if (state != SyncRecordState.FINE) {
        next.put(address, state);
      }
      // Orphans are half-open connections of a lost peer, which can no longer report that they were
      // established.
      SyncRecordChannel.Orphans orphans = peer.records.pollOrphans(System.nanoTime());
      if (orphans != null) {
        context.access.keepOrphans(orphans.minAge(), orphans.maxAge());
      }
    }
    if (!next.equals(states)) {
      states = Map.copyOf(next);
      context.onChanged.run();
    }
    PeerTls keys = context.keys.cachedTls();
    context.configureSyncRecords(
        new PlaneSyncSettings(
            true, context.recipients.all(), keys == null ? List.of() : keys.cookieKeys()));
  }

  /** Opens the socket for an address family if necessary. Returns whether the socket is open. */
  private boolean ensureListening(Family family) {
    if (sockets.containsKey(family)) {
      return true;
    }
    UdpSocket socket = null;
    try {
      socket = UdpSocket.openWithoutMetadata(family);
      socket.forceReceiveBuffer(BUFFER_BYTES);
      if (socket.bind(bindAddress, port) == 0) {
        UdpSocket bound = socket;
        var _ = loop.watch(bound.fd(), EventLoop.READ, _ -> receive());
        sockets.put(family, bound);
        return true;
      }
    } catch (SyscallException _) {
      // The failure is reported as NO_SOCKET, and the next tick tries again.
    }
    if (socket != null) {
      socket.close();
    }
    return false;
  }

  private void receive() {
    if (drain()) {
      LockSupport.parkNanos(MAX_ITERATION_NANOS);
    } else if (recordsSinceDelay > 0) {
      delay();
    }
  }

  private void delay() {
    batchingDelayNanos =
        Math.clamp(
            batchingDelayNanos * MAX_WAITING_RECORDS / recordsSinceDelay,
            MIN_BATCHING_DELAY_NANOS,
            MAX_BATCHING_DELAY_NANOS);
    recordsSinceDelay = 0;
    // This comes first, so that a takeover either sees the delay or prevents it.
    batching = Thread.currentThread();
    if (System.nanoTime() - takeoverNanos > SyncTiming.IDLE_DELAY_NANOS && !context.isUrgent()) {
      LockSupport.parkNanos(batchingDelayNanos);
    }
    batching = null;
  }

  /** Imports records for the time of one iteration. Returns whether more are waiting. */
  private boolean drain() {
    long startNanos = System.nanoTime();
    DatagramBatch batch = Objects.requireNonNull(datagrams);
    boolean more;
    do {
      more = false;
      for (UdpSocket socket : sockets.values()) {
        int count = socket.receive(batch);
        recordsSinceDelay += insertBatch(batch, count);
        more |= count == batch.capacity();
      }
    } while (more && System.nanoTime() - startNanos < MAX_ITERATION_NANOS);
    return more;
  }

  /** Inserts the connections of the valid datagrams in a batch. Returns their number. */
  private int insertBatch(DatagramBatch batch, int count) {
    List<SyncedConnection> accepted = new ArrayList<>();
    long readNanos = System.nanoTime();
    for (int i = 0; i < count; i++) {
      SyncedConnection connection = decodeAndVerify(batch.get(i), readNanos);
      if (connection != null) {
        accepted.add(connection);
      }
    }
    if (!accepted.isEmpty()) {
      context.access.insertSyncRecords(accepted, readNanos);
    }
    return accepted.size();
  }

  private @Nullable SyncedConnection decodeAndVerify(ByteBuffer datagram, long readNanos) {
    long channel = SyncRecord.channelOf(datagram);
    for (SyncReceiverTask peer : peers) {
      if (peer.records.id() == channel) {
        var record = SyncRecord.of(datagram);
        return record == null ? null : peer.records.accept(record, readNanos);
      }
    }
    return null;
  }

  /**
   * Stops the listener without waiting for its thread, which may itself be waiting for the caller.
   */
  void close() {
    loop.stop();
  }
}
