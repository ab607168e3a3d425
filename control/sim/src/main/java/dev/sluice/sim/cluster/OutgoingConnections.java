package dev.sluice.sim.cluster;

import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.machine.SendingLink;
import dev.sluice.sync.machine.StoreReader.Scan;
import dev.sluice.sync.machine.Timing;
import java.io.IOException;
import java.net.InetAddress;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The socket and the timer of a {@link SendingLink}. */
final class OutgoingConnections {
  private final SyncThread sync;
  private final Machine machine;
  private final SyncSocket socket;
  private final Machine to;
  private final InetAddress address;
  private final Scheduler.Timer patience;

  /** Null until the peer has said hello. */
  private @Nullable SendingLink link;

  private boolean ended;

  /** On which the peer has asked for records; 0: it wants none. */
  private long channel;

  /** The true time of the last sign of life. */
  private long spoke;

  OutgoingConnections(SyncThread sync, SyncSocket socket, Machine to, InetAddress address) {
    this.sync = sync;
    this.machine = sync.machine;
    this.socket = socket;
    this.to = to;
    this.address = address;
    this.patience = sync.thread.timer(this::timeOut);
    Runnable read = this::read;
    socket.onReadable(() -> sync.thread.run(read));
    socket.onWrite(this::onWrite);
    socket.onAbort(this::end);
    patience.set(machine.cluster.now() + Timing.SILENCE);
  }

  private void onWrite(Message message) {
    if (message instanceof Message.Connections(var connections)) {
      connections.forEach(one -> machine.cluster.observer.sent(machine, to, one));
    } else if (!(message instanceof Message.Summary)) {
      spoke = machine.cluster.now();
    }
  }

  private void timeOut() {
    if (!read()) {
      end("it did not confirm in time");
    }
  }

  /** It reads only while it has nothing to answer. Returns whether there was something. */
  private boolean read() {
    boolean any = false;
    try {
      while (!ended && (link == null || !link.isAsked())) {
        Message message = socket.read();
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

  private void onMessage(Message message) throws IOException {
    patience.set(machine.cluster.now() + Timing.PATIENCE);
    if (link == null) {
      greet(message);
      return;
    }
    if (message instanceof Message.WantRecords request) {
      channel = request.channel();
      sync.publishRecipients();
    }
    link.onMessage(message);
    if (link.isAsked()) {
      patience.cancel();
      if (link.stage() != Stage.IN_STEP) {
        sync.scanSoon();
      }
      answer();
    }
  }

  private void greet(Message first) throws IOException {
    link = sync.receivers().accept(address, first, socket);
    if (link == null) {
      end("");
      return;
    }
    Scan last = sync.lastScan();
    link.start(last == null ? 0 : last.number());
    sync.scanSoon();
  }

  /** What sends the peer a record; null: it wants none. */
  @Nullable Consumer<SharedConnection> recipient() {
    long asked = channel;
    return asked == 0 ? null : record -> IncomingRecords.send(machine, to, asked, record);
  }

  boolean hasUrgentChanges() {
    return link != null && link.hasUrgentChanges();
  }

  /** After a scan, a question or an urgent change. */
  void answer() {
    if (ended || link == null || !link.isAsked()) {
      return;
    }
    long now = machine.cluster.now();
    Scan scan = sync.lastScan();
    try {
      if (scan != null && scan.number() > link.lastScan()) {
        link.answer(scan);
      } else if (link.hasUrgentChanges()
          || (now - spoke >= Timing.SIGN_OF_LIFE && sync.store() == null)) {
        link.answer(null);
      }
      while (link.isSending()) {
        link.sendPage();
      }
    } catch (IOException e) {
      end(String.valueOf(e.getMessage()));
      return;
    }
    if (link.isAsked()) {
      sync.scanFrom(Math.max(now + 1, spoke + Timing.SIGN_OF_LIFE));
    } else {
      patience.set(now + Timing.PATIENCE);
      read();
    }
  }

  void end(String reason) {
    if (!ended) {
      ended = true;
      patience.cancel();
      socket.close();
      sync.ended(this);
      if (link != null) {
        link.onClosed(reason);
      }
    }
  }
}
