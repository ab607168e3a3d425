package dev.sluice.sim.cluster;

import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.machine.ConnectionStoreReader.Scan;
import dev.sluice.sync.machine.SendingLink;
import dev.sluice.sync.machine.SyncTiming;
import java.io.IOException;
import java.net.InetAddress;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the outbound direction of connection sync to one peer. It wraps an accepted socket and
 * a timeout around the real {@link SendingLink}, which responds to the peer's requests with the
 * connections that have changed.
 *
 * <p>The {@link SimulatedSyncThread} creates one instance per accepted socket, and calls {@link
 * #respond} after each scan of the connection table.
 */
final class OutboundSyncLink {
  private final SimulatedSyncThread sync;
  private final SimulatedHost host;
  private final SimulatedSyncSocket socket;
  private final SimulatedHost to;
  private final InetAddress address;
  private final DiscreteEventScheduler.Timer timeoutTimer;

  /** The protocol state, which is null until the peer's hello message has arrived. */
  private @Nullable SendingLink link;

  private boolean ended;

  /** The channel on which the peer has requested sync records, or 0 if it wants none. */
  private long channel;

  /** The simulation time of the last message that counts as a heartbeat. */
  private long lastSentNanos;

  OutboundSyncLink(
      SimulatedSyncThread sync, SimulatedSyncSocket socket, SimulatedHost to, InetAddress address) {
    this.sync = sync;
    this.host = sync.host;
    this.socket = socket;
    this.to = to;
    this.address = address;
    this.timeoutTimer = sync.thread.timer(this::timeOut);
    Runnable read = this::read;
    socket.onReadable(() -> sync.thread.run(read));
    socket.onWrite(this::onWrite);
    socket.onAbort(this::end);
    timeoutTimer.set(host.cluster.now() + SyncTiming.SILENCE_TIMEOUT_NANOS);
  }

  private void onWrite(SyncMessage message) {
    if (message instanceof SyncMessage.Connections(var connections)) {
      connections.forEach(one -> host.cluster.observer.connectionSynced(host, to, one));
    } else if (!(message instanceof SyncMessage.Summary)) {
      lastSentNanos = host.cluster.now();
    }
  }

  private void timeOut() {
    if (!read()) {
      end("it did not confirm in time");
    }
  }

  /**
   * Reads messages as long as no request is waiting for its response. Returns whether any message
   * was read.
   */
  private boolean read() {
    boolean any = false;
    try {
      while (!ended && (link == null || !link.hasPendingRequest())) {
        SyncMessage message = socket.read();
        if (message == null) {
          break;
        }
        any = true;
        onMessage(message);
      }
    } catch (IOException e) {
      end(String.valueOf(e.getMessage()));
    }
    return any;
  }

  private void onMessage(SyncMessage message) throws IOException {
    timeoutTimer.set(host.cluster.now() + SyncTiming.ACK_TIMEOUT_NANOS);
    if (link == null) {
      greet(message);
      return;
    }
    if (message instanceof SyncMessage.SyncRecordRequest request) {
      channel = request.channel();
      sync.publishRecipients();
    }
    link.onMessage(message);
    if (link.hasPendingRequest()) {
      timeoutTimer.cancel();
      if (link.stage() != Stage.IN_STEP) {
        sync.scanSoon();
      }
      respond();
    }
  }

  private void greet(SyncMessage first) throws IOException {
    link = sync.receivers().accept(address, first, socket);
    if (link == null) {
      end("");
      return;
    }
    Scan last = sync.lastScan();
    link.start(last == null ? 0 : last.number());
    sync.scanSoon();
  }

  /**
   * Returns the callback that sends a sync record to the peer, or null if the peer has not
   * requested records.
   */
  @Nullable Consumer<SyncedConnection> recipient() {
    long asked = channel;
    return asked == 0 ? null : record -> InboundSyncRecords.send(host, to, asked, record);
  }

  boolean hasUrgentChanges() {
    return link != null && link.hasUrgentChanges();
  }

  /**
   * Responds to the peer's pending request, if there is something to send. It is called after a
   * scan, a request or an urgent change.
   */
  void respond() {
    if (ended || link == null || !link.hasPendingRequest()) {
      return;
    }
    long now = host.cluster.now();
    Scan scan = sync.lastScan();
    try {
      if (scan != null && scan.number() > link.lastScan()) {
        link.respond(scan);
      } else if (link.hasUrgentChanges()
          || (now - lastSentNanos >= SyncTiming.HEARTBEAT_INTERVAL_NANOS && sync.store() == null)) {
        link.respond(null);
      }
      while (link.isSending()) {
        link.sendPage();
      }
    } catch (IOException e) {
      end(String.valueOf(e.getMessage()));
      return;
    }
    if (link.hasPendingRequest()) {
      sync.scanFrom(Math.max(now + 1, lastSentNanos + SyncTiming.HEARTBEAT_INTERVAL_NANOS));
    } else {
      timeoutTimer.set(now + SyncTiming.ACK_TIMEOUT_NANOS);
      read();
    }
  }

  void end(String reason) {
    if (!ended) {
      ended = true;
      timeoutTimer.cancel();
      socket.close();
      sync.ended(this);
      if (link != null) {
        link.onClosed(reason);
      }
    }
  }
}
