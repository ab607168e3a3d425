package dev.sluice.sync.driver;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.process.RealTime;
import dev.sluice.linux.socket.DatagramBatch;
import dev.sluice.linux.socket.RawIpSocket.Family;
import dev.sluice.linux.socket.UdpSocket;
import dev.sluice.lvs.connection.ConnectionRecord;
import dev.sluice.lvs.connection.Recording;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.RecordState;
import dev.sluice.sync.machine.RecordChannel;
import dev.sluice.sync.machine.Timing;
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
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The thread for records: enters those of the peers, and tells our plane who gets its own
 * (docs/development/records.md).
 */
final class RecordListener {
  /** Enough for the records of a few seconds at ordinary rates, while this process stalls. */
  private static final int BUFFER_BYTES = 8 << 20;

  /** Records that one system call reads, and that are entered together. */
  private static final int BATCH = 256;

  /** The shortest interval between turns under load. */
  private static final long PACE_NANOS = 10_000_000;

  private static final int TURNS_AT_ONCE = 4;

  /** Anybody can send datagrams, so they must not keep a real-time thread busy all the time. */
  private static final long MAX_TURN_NANOS = PACE_NANOS / 2;

  /** The rest after a turn, unless records are urgent. A wake-up costs as much as many of them. */
  private static final long REST_NANOS = 50_000_000;

  /** The lowest real-time priority, so that VRRP and BFD come first. */
  private static final int PRIORITY = 1;

  final int port;
  private final DriverContext shared;
  private final @Nullable InetAddress own;
  private final EventLoop loop = EventLoop.open("records");
  private final EventLoop.Timer timer = loop.timer(this::tick);
  private final Map<Family, UdpSocket> sockets = new EnumMap<>(Family.class);
  private volatile List<ReceiverDriver> peers = List.of();
  private volatile Map<InetAddress, RecordState> states = Map.of();
  private @Nullable DatagramBatch datagrams;

  /**
   * Starts it.
   *
   * @param own the address that it listens at; null: all
   */
  RecordListener(DriverContext shared, @Nullable InetAddress own, int port) {
    this.shared = shared;
    this.own = own;
    this.port = port;
    DriverContext.start("records", this::run);
  }

  /** Sets whose records are accepted. */
  void peers(List<ReceiverDriver> next) {
    peers = next;
    wake();
  }

  /** The recipients or the keys have changed. */
  void wake() {
    loop.execute(this::tick);
  }

  /** Of the peers whose records do not arrive. */
  Map<InetAddress, RecordState> states() {
    return states;
  }

  private void run() {
    // On a busy machine, records would queue for seconds, and a takeover would reset their clients.
    boolean _ = (RealTime.isSafe() && RealTime.roundRobin(PRIORITY)) || RealTime.lowestNice();
    try (Arena arena = Arena.ofConfined()) {
      datagrams = new DatagramBatch(arena, BATCH, ConnectionRecord.BYTES + 1);
      loop.pace(TURNS_AT_ONCE, PACE_NANOS);
      loop.runSupervised();
    } finally {
      loop.close();
      sockets.values().forEach(UdpSocket::close);
    }
  }

  private void tick() {
    timer.after(Timing.SIGN_OF_LIFE);
    Map<InetAddress, RecordState> next = new HashMap<>();
    for (ReceiverDriver peer : peers) {
      InetAddress address = peer.receiving.address();
      RecordState ifSilent =
          !listen(address instanceof Inet4Address ? Family.IPV4 : Family.IPV6)
              ? RecordState.NO_SOCKET
              : shared.recipients.hasAsked(peer.receiving)
                  ? RecordState.BLOCKED
                  : RecordState.NOT_SENT;
      RecordState state = peer.records.state(ifSilent, System.nanoTime());
      if (state != RecordState.FINE) {
        next.put(address, state);
      }
      RecordChannel.Orphans orphans = peer.records.pollOrphans(System.nanoTime());
      if (orphans != null) {
        shared.access.keepOrphans(orphans.youngest(), orphans.oldest());
      }
    }
    if (!next.equals(states)) {
      states = Map.copyOf(next);
      shared.changed.run();
    }
    PeerTls keys = shared.keys.known();
    shared.record(
        new Recording(true, shared.recipients.all(), keys == null ? List.of() : keys.cookieKeys()));
  }

  /** Opens the family's socket unless it is open, and returns whether it is. */
  private boolean listen(Family family) {
    if (sockets.containsKey(family)) {
      return true;
    }
    UdpSocket socket = null;
    try {
      socket = UdpSocket.openWithoutMetadata(family);
      socket.forceReceiveBuffer(BUFFER_BYTES);
      if (socket.bind(own, port) == 0) {
        UdpSocket bound = socket;
        var _ = loop.watch(bound.fd(), EventLoop.READ, _ -> receive());
        sockets.put(family, bound);
        return true;
      }
    } catch (SyscallException _) {
      // The state says so, and the next tick tries again.
    }
    if (socket != null) {
      socket.close();
    }
    return false;
  }

  private void receive() {
    long began = System.nanoTime();
    DatagramBatch in = Objects.requireNonNull(datagrams);
    boolean entered = false;
    boolean more;
    do {
      more = false;
      for (UdpSocket socket : sockets.values()) {
        int count = socket.receive(in);
        entered |= enter(in, count);
        more |= count == in.capacity();
      }
    } while (more && System.nanoTime() - began < MAX_TURN_NANOS);
    if (more) {
      LockSupport.parkNanos(MAX_TURN_NANOS);
    } else if (entered && !shared.isUrgent()) {
      LockSupport.parkNanos(REST_NANOS);
    }
  }

  /** Enters the connections of these datagrams, and returns whether there were any. */
  private boolean enter(DatagramBatch in, int count) {
    List<SharedConnection> accepted = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      SharedConnection connection = accept(in.get(i));
      if (connection != null) {
        accepted.add(connection);
      }
    }
    if (!accepted.isEmpty()) {
      shared.access.enterRecords(accepted);
    }
    return !accepted.isEmpty();
  }

  private @Nullable SharedConnection accept(ByteBuffer datagram) {
    long channel = ConnectionRecord.channelOf(datagram);
    for (ReceiverDriver peer : peers) {
      if (peer.records.id() == channel) {
        var record = ConnectionRecord.of(datagram);
        return record == null ? null : peer.records.accept(record, System.nanoTime());
      }
    }
    return null;
  }

  /** Returns without waiting for the thread, which may be waiting for the caller. */
  void close() {
    loop.stop();
  }
}
