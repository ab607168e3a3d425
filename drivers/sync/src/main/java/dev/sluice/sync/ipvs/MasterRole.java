package dev.sluice.sync.ipvs;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.socket.PacketDestination;
import dev.sluice.linux.socket.UdpSocket;
import dev.sluice.linux.thread.Supervisor;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.ipvs.ChangeSource.Scan;
import dev.sluice.sync.ipvs.SyncSocket.NotReadyException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * The master of IPVS's sync protocol: sends this director's connections. After each scan it sends
 * those that changed; and all of them at the beginning and from time to time, because a backup that
 * starts later has no way to ask for them. Has a thread of its own.
 */
final class MasterRole implements Role {

  private static final long PATIENCE_MILLIS = 1_000;
  private static final long JOIN_MILLIS = 5_000;

  /** Interval at which all connections are sent. */
  static final Duration REPEAT = Duration.ofSeconds(30);

  /** With a large table the interval is at least so many times the duration of sending it. */
  private static final int MOST_SHARE = 20;

  /** Time for a part of the whole table after each scan; then it is the changes' turn again. */
  private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * Messages between pauses of a millisecond: the other side's socket holds some hundred, and
   * nobody repeats what is lost.
   */
  private static final int BURST = 16;

  private static final long REST_NANOS = 1_000_000;

  private final SyncSettings settings;
  private final ChangeSource changes;
  private final CachedServices services;
  private final long repeatNanos;
  private final Consumer<String> troubled;
  private final SyncCounters tally = new SyncCounters();
  private final Thread thread;
  private volatile boolean stopped;
  private volatile String fault = "";

  private int sinceRest;

  /**
   * Starts it.
   *
   * @param repeat interval at which all connections are sent
   * @param troubled gets each new reason why it does not work
   */
  MasterRole(
      SyncSettings settings,
      ChangeSource changes,
      ServiceSource services,
      Duration repeat,
      Consumer<String> troubled) {
    this.settings = settings;
    this.changes = changes;
    this.services = new CachedServices(services);
    this.repeatNanos = repeat.toNanos();
    this.troubled = troubled;
    this.thread = Supervisor.start("sluice-ipvs-sync-master", () -> stopped, this::run);
  }

  private void run() {
    while (!stopped) {
      try (SyncSocket<UdpSocket> socket = SyncSocket.toSend(settings);
          Arena arena = Arena.ofConfined()) {
        fault = "";
        send(new Outlet(socket, arena));
      } catch (NotReadyException e) {
        trouble(e.getMessage());
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(PATIENCE_MILLIS));
      } catch (InterruptedException _) {
        return;
      }
    }
  }

  private void trouble(String reason) {
    if (!reason.equals(fault)) {
      fault = reason;
      troubled.accept(reason);
    }
  }

  /** Sends until it is stopped, or the interface fails: then everything has to be sent again. */
  private void send(Outlet outlet) throws InterruptedException, NotReadyException {
    Scan last = null;
    long whole = 0;
    long wholeBegan = System.nanoTime();
    long wholeDue = 0;
    while (!stopped) {
      Scan scan = changes.next(last, PATIENCE_MILLIS);
      if (scan == null) {
        continue;
      }
      var conversion = new EntryConverter(services.now(), tally::refused);
      long now = System.nanoTime();
      if (last == null || last.table() != scan.table() || (whole < 0 && now - wholeDue > 0)) {
        whole = 0;
        wholeBegan = now;
      }
      if (last != null && last.table() == scan.table()) {
        long _ = pages(outlet, conversion, last.number(), 0, Long.MAX_VALUE);
      }
      if (whole >= 0) {
        whole = pages(outlet, conversion, 0, whole, SLICE_NANOS);
        long end = System.nanoTime();
        wholeDue = end + Math.max(repeatNanos, MOST_SHARE * (end - wholeBegan));
      }
      outlet.flush();
      last = scan;
    }
  }

  /**
   * Sends the changes after a scan.
   *
   * @param from where to go on
   * @return where to go on when the time is over; -1: that was all
   */
  private long pages(Outlet outlet, EntryConverter conversion, long after, long from, long nanos)
      throws NotReadyException {
    long began = System.nanoTime();
    long place = from;
    do {
      ConnectionStore.Page page = changes.changed(after, place);
      for (SharedConnection connection : page.connections()) {
        SyncEntry entry = conversion.entry(connection);
        if (entry != null) {
          outlet.add(entry);
        }
      }
      place = page.next();
    } while (place >= 0 && System.nanoTime() - began < nanos && !stopped);
    return place;
  }

  /** Collects entries into messages and sends them. */
  private final class Outlet {
    private final SyncSocket<UdpSocket> socket;
    private final MemorySegment memory;
    private final MessageWriter message;
    private final PacketDestination target;

    Outlet(SyncSocket<UdpSocket> socket, Arena arena) {
      this.socket = socket;
      this.memory = arena.allocate(Math.max(MessageReader.HEADER, settings.maxLength()));
      this.message = new MessageWriter(memory.asByteBuffer(), settings.syncId());
      this.target =
          new PacketDestination(
              arena, settings.group(), settings.port(), null, socket.ifindex(), -1);
    }

    void add(SyncEntry entry) throws NotReadyException {
      if (message.add(entry)) {
        return;
      }
      flush();
      if (!message.add(entry)) {
        tally.refused(Refusal.TOO_LONG);
      }
    }

    void flush() throws NotReadyException {
      if (message.entries() == 0) {
        return;
      }
      int length = message.end();
      int result = socket.socket().send(memory, length, target);
      while ((result == -Errno.EAGAIN || result == -Errno.ENOBUFS) && !stopped) {
        LockSupport.parkNanos(REST_NANOS);
        result = socket.socket().send(memory, length, target);
      }
      if (result < 0 && !stopped) {
        var cause =
            new SyscallException(
                "sendmsg",
                -result,
                "send to " + Addresses.text(settings.group()) + " by " + settings.device());
        throw new NotReadyException("cannot " + cause.getMessage() + "; sluice will retry", cause);
      }
      tally.message();
      tally.connections(message.entries());
      message.clear();
      if (++sinceRest >= BURST) {
        sinceRest = 0;
        LockSupport.parkNanos(REST_NANOS);
      }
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

  @Override
  public void close() {
    stopped = true;
    thread.interrupt();
    try {
      thread.join(JOIN_MILLIS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
