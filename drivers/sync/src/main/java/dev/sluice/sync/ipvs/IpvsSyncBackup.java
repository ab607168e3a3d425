package dev.sluice.sync.ipvs;

import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.socket.PacketBuffer;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.ConnectionTableAccess;
import dev.sluice.sync.ipvs.SyncSocket.NotReadyException;
import java.lang.foreign.Arena;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The backup role of the IPVS sync protocol: it receives another director's multicast sync
 * messages, and inserts their connections into the local data plane.
 *
 * <p>{@link IpvsSyncDaemon} creates it. It runs an event loop on its own thread, and polls the
 * interface once a second so that it can reopen its socket when the interface appears or is
 * replaced.
 */
final class IpvsSyncBackup implements SyncDaemonRole {
  private static final int MAX_MESSAGE_BYTES = 65_535;

  /**
   * The number of pending connections at which reading stops and the batch is inserted. Insertion
   * runs on the daemon's core thread, which has other work, too.
   */
  private static final int MAX_BATCH_SIZE = 4_096;

  private static final long INTERFACE_POLL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The retry interval while no data plane is loaded. Further messages wait in the socket
   * meanwhile.
   */
  private static final long PLANE_RETRY_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final SyncSettings settings;
  private final ConnectionTableAccess connections;
  private final LocalServiceIndexCache services;
  private final BiPredicate<SyncSettings, InetAddress> trusted;
  private final Consumer<String> onFault;
  private final SyncCounters counters = new SyncCounters();
  private final EventLoop loop = EventLoop.open("ipvs-sync");
  private final EventLoop.Timer interfaceTimer = loop.timer(this::pollInterface);
  private final EventLoop.Timer planeTimer = loop.timer(this::insertPending);
  private final List<SyncedConnection> pending = new ArrayList<>();
  private volatile String fault = "";
  private @Nullable SyncSocket<RawIpSocket> socket;
  private EventLoop.@Nullable Watch watch;
  private @Nullable PacketBuffer buffer;

  /**
   * Starts the role's thread.
   *
   * @param trusted decides whether the messages from an address are accepted
   * @param onFault receives each new reason why the role does not work
   */
  IpvsSyncBackup(
      SyncSettings settings,
      ConnectionTableAccess connections,
      LocalServiceSupplier services,
      BiPredicate<SyncSettings, InetAddress> trusted,
      Consumer<String> onFault) {
    this.settings = settings;
    this.connections = connections;
    this.services = new LocalServiceIndexCache(services);
    this.trusted = trusted;
    this.onFault = onFault;
    Thread _ = Thread.ofPlatform().name("sluice-ipvs-sync-backup").daemon().start(this::run);
  }

  private void run() {
    try (Arena arena = Arena.ofConfined()) {
      buffer = new PacketBuffer(arena, MAX_MESSAGE_BYTES);
      loop.execute(this::pollInterface);
      loop.runSupervised();
    } finally {
      closeSocket();
      loop.close();
    }
  }

  /** Opens the socket if there is none, or if its interface has disappeared or been replaced. */
  private void pollInterface() {
    interfaceTimer.after(INTERFACE_POLL_INTERVAL_NANOS);
    SyncSocket<RawIpSocket> current = socket;
    if (current != null && !current.isInterfacePresent(settings.device())) {
      closeSocket();
    }
    if (socket == null) {
      try {
        SyncSocket<RawIpSocket> opened = SyncSocket.openReceiver(settings);
        try {
          watch = loop.watch(opened.socket().fd(), EventLoop.READ, _ -> receiveMessages(opened));
        } catch (RuntimeException e) {
          // Nothing would read this socket. The next poll opens another.
          opened.close();
          throw e;
        }
        socket = opened;
        fault = "";
      } catch (NotReadyException e) {
        if (!e.getMessage().equals(fault)) {
          fault = e.getMessage();
          onFault.accept(fault);
        }
      }
    }
  }

  private void closeSocket() {
    if (watch != null) {
      watch.close();
      watch = null;
    }
    if (socket != null) {
      socket.close();
      socket = null;
    }
  }

  private void receiveMessages(SyncSocket<RawIpSocket> syncSocket) {
    PacketBuffer in = buffer;
    if (in == null) {
      return;
    }
    var converter = new IpvsSyncEntryConverter(services.current(), counters::dropped);
    while (pending.size() < MAX_BATCH_SIZE) {
      int length = syncSocket.socket().receive(in);
      if (length < 0) {
        // No message is waiting, or the interface went down, which a socket reports once.
        break;
      }
      if (trusted.test(settings, in.source())) {
        decodeMessage(SyncSocket.udpPayload(in), converter);
      } else {
        counters.dropped(SyncDropReason.SENDER);
      }
    }
    insertPending();
  }

  private void decodeMessage(ByteBuffer datagram, IpvsSyncEntryConverter converter) {
    IpvsSyncMessageReader.Message message = IpvsSyncMessageReader.read(datagram, settings.syncId());
    counters.countMessage();
    message.dropReasons().forEach(counters::dropped);
    for (SyncEntry entry : message.entries()) {
      SyncedConnection connection = converter.toConnection(entry);
      if (connection != null) {
        pending.add(connection);
      }
    }
  }

  /**
   * Inserts the pending connections. If no data plane is loaded, they stay pending, and reading
   * from the socket is suspended until a retry succeeds.
   */
  private void insertPending() {
    if (pending.isEmpty()) {
      return;
    }
    if (watch != null) {
      // Reading resumes before the insertion, because nothing would resume it if that throws.
      watch.interest(EventLoop.READ);
    }
    // The list is cleared first, so that a batch that makes the data plane throw is not retried
    // forever.
    List<SyncedConnection> batch = List.copyOf(pending);
    pending.clear();
    ConnectionStore.InsertResult result = connections.insert(batch);
    if (result == null) {
      pending.addAll(batch);
      planeTimer.after(PLANE_RETRY_INTERVAL_NANOS);
    } else {
      counters.connections(result.inserted());
      counters.dropped(SyncDropReason.SERVICE, result.unknownService());
      counters.dropped(SyncDropReason.ROOM, result.tableFull());
    }
    if (result == null && watch != null) {
      watch.interest(0);
    }
  }

  @Override
  public SyncSettings settings() {
    return settings;
  }

  @Override
  public SyncCounters counters() {
    return counters;
  }

  @Override
  public String fault() {
    return fault;
  }

  /**
   * Stops the role without waiting for its thread, which may itself be waiting for the caller to
   * insert connections.
   */
  @Override
  public void close() {
    loop.stop();
  }
}
