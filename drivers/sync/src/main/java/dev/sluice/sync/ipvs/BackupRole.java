package dev.sluice.sync.ipvs;

import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.socket.PacketBuffer;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.ConnectionAccess;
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
 * The backup of IPVS's sync protocol: enters the connections that another director sends. Has a
 * thread of its own.
 */
final class BackupRole implements Role {
  private static final int LONGEST_MESSAGE = 65_535;

  /** Limit of connections that are entered at once: the core thread has other work, too. */
  private static final int BATCH = 4_096;

  private static final long INTERFACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** While nothing forwards, messages wait in the socket. */
  private static final long PLANE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final SyncSettings settings;
  private final ConnectionAccess connections;
  private final CachedServices services;
  private final BiPredicate<SyncSettings, InetAddress> trusted;
  private final Consumer<String> troubled;
  private final SyncCounters tally = new SyncCounters();
  private final EventLoop loop = EventLoop.open("ipvs-sync");
  private final EventLoop.Timer interfaceTimer = loop.timer(this::lookAtInterface);
  private final EventLoop.Timer planeTimer = loop.timer(this::enter);
  private final List<SharedConnection> waiting = new ArrayList<>();
  private volatile String fault = "";
  private @Nullable SyncSocket<RawIpSocket> socket;
  private EventLoop.@Nullable Watch watch;
  private @Nullable PacketBuffer buffer;

  /**
   * Starts it.
   *
   * @param trusted whether a machine's messages count
   * @param troubled gets each new reason why it does not work
   */
  BackupRole(
      SyncSettings settings,
      ConnectionAccess connections,
      ServiceSource services,
      BiPredicate<SyncSettings, InetAddress> trusted,
      Consumer<String> troubled) {
    this.settings = settings;
    this.connections = connections;
    this.services = new CachedServices(services);
    this.trusted = trusted;
    this.troubled = troubled;
    Thread _ = Thread.ofPlatform().name("sluice-ipvs-sync-backup").daemon().start(this::run);
  }

  private void run() {
    try (Arena arena = Arena.ofConfined()) {
      buffer = new PacketBuffer(arena, LONGEST_MESSAGE);
      loop.execute(this::lookAtInterface);
      loop.runSupervised();
    } finally {
      leave();
      loop.close();
    }
  }

  /** Opens the socket where there is none, or none of use. */
  private void lookAtInterface() {
    interfaceTimer.after(INTERFACE_NANOS);
    SyncSocket<RawIpSocket> now = socket;
    if (now != null && !now.lasts(settings.device())) {
      leave();
    }
    if (socket == null) {
      try {
        SyncSocket<RawIpSocket> opened = SyncSocket.toHear(settings);
        socket = opened;
        watch = loop.watch(opened.socket().fd(), EventLoop.READ, _ -> hear(opened));
        fault = "";
      } catch (NotReadyException e) {
        if (!e.getMessage().equals(fault)) {
          fault = e.getMessage();
          troubled.accept(fault);
        }
      }
    }
  }

  private void leave() {
    if (watch != null) {
      watch.close();
      watch = null;
    }
    if (socket != null) {
      socket.close();
      socket = null;
    }
  }

  private void hear(SyncSocket<RawIpSocket> from) {
    PacketBuffer in = buffer;
    if (in == null) {
      return;
    }
    var conversion = new EntryConverter(services.now(), tally::refused);
    while (waiting.size() < BATCH) {
      int length = from.socket().receive(in);
      if (length < 0) {
        // No message waits, or the interface went down, which a socket reports once.
        break;
      }
      if (trusted.test(settings, in.source())) {
        take(SyncSocket.message(in), conversion);
      } else {
        tally.refused(Refusal.SENDER);
      }
    }
    enter();
  }

  private void take(ByteBuffer datagram, EntryConverter conversion) {
    MessageReader.Message message = MessageReader.read(datagram, settings.syncId());
    tally.message();
    message.refusals().forEach(tally::refused);
    for (SyncEntry entry : message.entries()) {
      SharedConnection connection = conversion.connection(entry);
      if (connection != null) {
        waiting.add(connection);
      }
    }
  }

  /** Gives the plane what waits; where there is none, it waits on, and so do later messages. */
  private void enter() {
    if (waiting.isEmpty()) {
      return;
    }
    // A batch that the plane fails on must not be tried for ever.
    List<SharedConnection> batch = List.copyOf(waiting);
    waiting.clear();
    ConnectionStore.Entered entered = connections.enter(batch);
    if (entered == null) {
      waiting.addAll(batch);
      planeTimer.after(PLANE_NANOS);
    } else {
      tally.connections(entered.taken());
      tally.refused(Refusal.SERVICE, entered.unknown());
      tally.refused(Refusal.ROOM, entered.homeless());
    }
    if (watch != null) {
      watch.interest(entered == null ? 0 : EventLoop.READ);
    }
  }

  @Override
  public SyncSettings settings() {
    return settings;
  }

  @Override
  public SyncCounters tally() {
    return tally;
  }

  @Override
  public String fault() {
    return fault;
  }

  /**
   * Returns without waiting for the thread, which may be waiting for the caller: it enters
   * connections.
   */
  @Override
  public void close() {
    loop.stop();
  }
}
