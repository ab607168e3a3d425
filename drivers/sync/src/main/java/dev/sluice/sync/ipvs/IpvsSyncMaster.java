package dev.sluice.sync.ipvs;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.socket.PacketDestination;
import dev.sluice.linux.socket.UdpSocket;
import dev.sluice.linux.thread.ThreadSupervisor;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.ipvs.ConnectionChangeSource.Scan;
import dev.sluice.sync.ipvs.SyncSocket.NotReadyException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * The master role of the IPVS sync protocol: it multicasts the local connections to the backups.
 *
 * <p>After each scan of the connection table for changes, it sends the connections that have
 * changed. It also sends all connections (a full sync) at the start and periodically, because a
 * backup that starts later has no way to request them. {@link IpvsSyncDaemon} creates it, and it
 * runs on its own thread.
 */
final class IpvsSyncMaster implements SyncDaemonRole {

  /** How long to wait for a scan, and also the delay before a failed socket is opened again. */
  private static final long WAIT_TIMEOUT_MILLIS = 1_000;

  private static final long JOIN_TIMEOUT_MILLIS = 5_000;

  /** The interval between full syncs. */
  static final Duration FULL_SYNC_INTERVAL = Duration.ofSeconds(30);

  /**
   * With a large table, the interval between full syncs is at least this many times the duration of
   * a full sync.
   */
  private static final int MIN_INTERVAL_FACTOR = 20;

  /**
   * The time that a full sync may use after each scan. Then new changes are sent again, before the
   * full sync continues.
   */
  private static final long FULL_SYNC_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * The number of messages between pauses of a millisecond. The receiver's socket holds only a few
   * hundred messages, and lost messages are not retransmitted.
   */
  private static final int BURST_MESSAGES = 16;

  private static final long BURST_DELAY_NANOS = 1_000_000;

  private final SyncSettings settings;
  private final ConnectionChangeSource changes;
  private final LocalServiceIndexCache services;
  private final long fullSyncIntervalNanos;
  private final Consumer<String> onFault;
  private final SyncCounters counters = new SyncCounters();
  private final Thread thread;
  private volatile boolean stopped;
  private volatile String fault = "";

  /**
   * The fault that was reported last, or empty if a message has been sent since. Unlike {@code
   * fault}, it survives a new socket, which opens without an error on an interface that is down.
   */
  private String reportedFault = "";

  private int messagesInBurst;

  /**
   * Starts the role's thread.
   *
   * @param fullSyncInterval the interval at which all connections are sent
   * @param onFault receives each new reason why the role does not work
   */
  IpvsSyncMaster(
      SyncSettings settings,
      ConnectionChangeSource changes,
      LocalServiceSupplier services,
      Duration fullSyncInterval,
      Consumer<String> onFault) {
    this.settings = settings;
    this.changes = changes;
    this.services = new LocalServiceIndexCache(services);
    this.fullSyncIntervalNanos = fullSyncInterval.toNanos();
    this.onFault = onFault;
    this.thread = ThreadSupervisor.start("sluice-ipvs-sync-master", () -> stopped, this::run);
  }

  private void run() {
    while (!stopped) {
      try (SyncSocket<UdpSocket> socket = SyncSocket.openSender(settings);
          Arena arena = Arena.ofConfined()) {
        fault = "";
        send(new MessageBatcher(socket, arena));
      } catch (NotReadyException e) {
        reportFault(e.getMessage());
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(WAIT_TIMEOUT_MILLIS));
      } catch (InterruptedException _) {
        return;
      }
    }
  }

  private void reportFault(String reason) {
    fault = reason;
    if (!reason.equals(reportedFault)) {
      reportedFault = reason;
      onFault.accept(reason);
    }
  }

  /**
   * Sends until the role is stopped or the interface fails. After a failure, the next call starts
   * with a full sync.
   */
  private void send(MessageBatcher batcher) throws InterruptedException, NotReadyException {
    Scan last = null;
    // The position at which the full sync continues; negative while none is in progress.
    long fullSyncCursor = 0;
    long fullSyncStartNanos = System.nanoTime();
    long nextFullSyncNanos = 0;
    while (!stopped) {
      Scan scan = changes.awaitScan(last, WAIT_TIMEOUT_MILLIS);
      if (scan == null) {
        continue;
      }
      var converter = new IpvsSyncEntryConverter(services.current(), counters::dropped);
      long now = System.nanoTime();
      if (last == null
          || last.tableId() != scan.tableId()
          || (fullSyncCursor < 0 && now - nextFullSyncNanos > 0)) {
        fullSyncCursor = 0;
        fullSyncStartNanos = now;
      }
      if (last != null && last.tableId() == scan.tableId()) {
        long _ = sendPages(batcher, converter, last.number(), 0, Long.MAX_VALUE);
      }
      if (fullSyncCursor >= 0) {
        fullSyncCursor = sendPages(batcher, converter, 0, fullSyncCursor, FULL_SYNC_SLICE_NANOS);
        long end = System.nanoTime();
        nextFullSyncNanos =
            end + Math.max(fullSyncIntervalNanos, MIN_INTERVAL_FACTOR * (end - fullSyncStartNanos));
      }
      batcher.flush();
      last = scan;
    }
  }

  /**
   * Sends the connections that changed after a scan, page by page, until the time budget is used
   * up.
   *
   * @param afterScan the number of that scan, or 0 for all connections
   * @param startCursor the position at which to continue, or 0 to start at the beginning
   * @return the position at which the next call continues, or -1 if everything was sent
   */
  private long sendPages(
      MessageBatcher batcher,
      IpvsSyncEntryConverter converter,
      long afterScan,
      long startCursor,
      long budgetNanos)
      throws NotReadyException {
    long startNanos = System.nanoTime();
    long cursor = startCursor;
    do {
      ConnectionStore.Page page = changes.readChanges(afterScan, cursor);
      for (SyncedConnection connection : page.connections()) {
        SyncEntry entry = converter.toEntry(connection);
        if (entry != null) {
          batcher.add(entry);
        }
      }
      cursor = page.next();
    } while (cursor >= 0 && System.nanoTime() - startNanos < budgetNanos && !stopped);
    return cursor;
  }

  /** Packs entries into messages, and sends each message when it is full or flushed. */
  private final class MessageBatcher {
    private final SyncSocket<UdpSocket> socket;
    private final MemorySegment memory;
    private final IpvsSyncMessageWriter message;
    private final PacketDestination target;

    MessageBatcher(SyncSocket<UdpSocket> socket, Arena arena) {
      this.socket = socket;
      this.memory =
          arena.allocate(Math.max(IpvsSyncMessageReader.HEADER_BYTES, settings.maxLength()));
      this.message = new IpvsSyncMessageWriter(memory.asByteBuffer(), settings.syncId());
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
        counters.dropped(SyncDropReason.TOO_LONG);
      }
    }

    void flush() throws NotReadyException {
      if (message.entryCount() == 0) {
        return;
      }
      int length = message.finish();
      int result = socket.socket().send(memory, length, target);
      while ((result == -Errno.EAGAIN || result == -Errno.ENOBUFS) && !stopped) {
        LockSupport.parkNanos(BURST_DELAY_NANOS);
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
      reportedFault = "";
      counters.countMessage();
      counters.connections(message.entryCount());
      message.clear();
      if (++messagesInBurst >= BURST_MESSAGES) {
        messagesInBurst = 0;
        LockSupport.parkNanos(BURST_DELAY_NANOS);
      }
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

  @Override
  public void close() {
    stopped = true;
    thread.interrupt();
    try {
      thread.join(JOIN_TIMEOUT_MILLIS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
