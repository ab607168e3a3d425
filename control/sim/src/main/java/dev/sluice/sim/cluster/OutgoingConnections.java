package dev.sluice.sim.cluster;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.SyncSnapshot.Way;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.machine.SyncSender;
import dev.sluice.sync.machine.Timing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Sends a daemon's connections to one peer that has connected, by the real {@link SyncSender}. */
final class OutgoingConnections {
  static final Way NOBODY = new Way(Stage.APART, "it does not receive our connections", 0, null);

  final Machine to;
  private final SyncThread sync;
  private final Machine machine;
  private final SyncSocket socket;
  private final SyncSender sender = new SyncSender();
  private final Scheduler.Timer patience;
  private Stage stage = Stage.APART;
  private String reason = "";
  private boolean ended;
  private @Nullable DirectorSummary told;
  private long seen;
  private long sent;

  /** The true time at which it wrote last. */
  private long spoke;

  OutgoingConnections(SyncThread sync, SyncSocket socket, Machine to) {
    this.sync = sync;
    this.machine = sync.machine;
    this.socket = socket;
    this.to = to;
    this.patience = sync.thread.timer(this::timeOut);
    Runnable read = this::read;
    socket.onReadable(() -> sync.thread.run(read));
    patience.set(machine.cluster.now() + Timing.SILENCE);
  }

  Way way() {
    Long known = sender.knownAt();
    return new Way(
        stage,
        reason,
        sent,
        known == null ? null : Duration.ofNanos(machine.clock.nanos() - known));
  }

  private void timeOut() {
    if (!read()) {
      end("it did not confirm in time");
    }
  }

  /** It reads only while it has nothing to answer. Returns whether there was something. */
  private boolean read() {
    boolean any = false;
    while (!ended && !sender.asked()) {
      Message message = socket.read();
      if (message == null) {
        break;
      }
      any = true;
      hear(message);
    }
    return any;
  }

  private void hear(Message message) {
    patience.set(machine.cluster.now() + Timing.PATIENCE);
    Stage before = stage;
    SyncThread.Scan last = sync.lastScan();
    if (stage == Stage.APART && message instanceof Message.Hello) {
      socket.say(sync.hello);
      stage = Stage.SNAPSHOT;
      seen = last == null ? 0 : last.number();
      spoke = machine.cluster.now();
      sync.greeted(this);
    } else {
      String refusal = sender.receive(message);
      if (refusal != null) {
        end(refusal);
        return;
      }
      stage = sender.stage();
    }
    if (stage == before) {
      sync.progressed();
    } else {
      sync.changed();
    }
    if (sender.asked()) {
      patience.cancel();
      if (stage != Stage.IN_STEP) {
        sync.scanSoon();
      }
      answer();
    }
  }

  /** After a scan, or a question. */
  void answer() {
    if (ended || !sender.asked()) {
      return;
    }
    long now = machine.cluster.now();
    SyncThread.Scan scan = sync.lastScan();
    ConnectionStore store = sync.store();
    if (scan != null && store != null && scan.number() > seen) {
      seen = scan.number();
      tell();
      send(store, scan);
    } else if (store == null && now - spoke >= Timing.SIGN_OF_LIFE) {
      tell();
      socket.write(new Message.NotYet());
      spoke = now;
    }
    socket.flush();
    if (sender.asked()) {
      sync.scanFrom(Math.max(now + 1, spoke + Timing.SIGN_OF_LIFE));
    } else {
      patience.set(now + Timing.PATIENCE);
      read();
    }
  }

  private void tell() {
    DirectorSummary summary = sync.summary();
    if (summary != null && !summary.equals(told)) {
      socket.write(new Message.Summary(summary));
      told = summary;
    }
  }

  private void send(ConnectionStore store, SyncThread.Scan scan) {
    Message.Round round = sender.begins(scan.table(), scan.look(), scan.atNanos());
    if (store.table() != round.table()) {
      sender.lost();
      return;
    }
    List<SharedConnection.Server> removed = store.removed(round.after());
    List<SharedConnection> connections = new ArrayList<>();
    while (sender.from() >= 0) {
      ConnectionStore.Page page = store.changed(round.after(), sender.from());
      connections.addAll(page.connections());
      sender.read(page.next());
    }
    sent += connections.size();
    connections.addAll(store.halfOpen());
    if (!sender.ends(removed.isEmpty() && connections.isEmpty(), machine.clock.nanos())) {
      sync.progressed();
      return;
    }
    socket.write(round);
    removed.forEach(server -> socket.write(new Message.Removed(server)));
    if (!connections.isEmpty()) {
      connections.forEach(one -> machine.cluster.observer.sent(machine, to, one));
      socket.write(new Message.Connections(connections));
    }
    socket.write(new Message.End());
    spoke = machine.cluster.now();
  }

  void end(String why) {
    if (!ended) {
      ended = true;
      stage = Stage.APART;
      reason = why;
      patience.cancel();
      socket.close();
      sync.ended(this);
      sync.changed();
    }
  }
}
