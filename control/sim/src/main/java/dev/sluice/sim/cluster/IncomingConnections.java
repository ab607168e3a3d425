package dev.sluice.sim.cluster;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.SyncSnapshot.Way;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.machine.SyncReceiver;
import dev.sluice.sync.machine.SyncReceiver.Next;
import dev.sluice.sync.machine.Timing;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Takes the connections of one peer by the real {@link SyncReceiver}, and connects again. */
final class IncomingConnections {
  private static final long CONNECT_NANOS = 3 * Scheduler.SECOND;

  /** Null: no machine has the peer's address. */
  final @Nullable Machine from;

  private final SyncThread sync;
  private final Machine machine;
  private final InetAddress address;
  private final SyncReceiver receiver;
  private final Scheduler.Timer timer;
  private final Runnable read = this::read;
  private Step step = Step.PAUSES;
  private @Nullable SyncSocket socket;

  /** The true times at which the step times out, and at which the attempt began. */
  private long due;

  private long began;
  private int failures;
  private boolean tried;
  private String reason = "connecting to it";
  private long taken;
  private long unknown;
  private @Nullable Long knownAt;
  private @Nullable DirectorSummary summary;
  private @Nullable String name;
  private SyncSnapshot.@Nullable Absence absence;

  private enum Step {
    PAUSES,
    CONNECTS,
    READS,
    /** The director's thread enters connections. */
    ENTERS,
    AWAITS_PLANE,
    CLOSED
  }

  IncomingConnections(SyncThread sync, InetAddress address) {
    this.sync = sync;
    this.machine = sync.machine;
    this.address = address;
    this.from = machine.cluster.machineAt(address);
    this.receiver = new SyncReceiver(sync.hello);
    this.timer = sync.thread.timer(this::onTimer);
    next(Step.PAUSES, sync.thread.delay());
  }

  SyncSnapshot.Peer snapshot(Way giving) {
    Duration behind = knownAt == null ? null : Duration.ofNanos(machine.clock.nanos() - knownAt);
    var taking = new Way(receiver.stage(), reason, taken, behind);
    return new SyncSnapshot.Peer(address, tried, taking, giving, unknown, 0, summary, absence);
  }

  private void next(Step next, long withinNanos) {
    step = next;
    due = machine.cluster.now() + withinNanos;
    timer.set(due);
  }

  private void onTimer() {
    read();
    if (machine.cluster.now() < due) {
      return;
    }
    switch (step) {
      case PAUSES -> {
        began = machine.cluster.now();
        connect();
      }
      case CONNECTS -> connect();
      case READS -> broke("it was silent for too long");
      case AWAITS_PLANE -> {
        Objects.requireNonNull(socket).say(new Message.NotYet());
        next(Step.AWAITS_PLANE, Timing.SIGN_OF_LIFE);
      }
      case ENTERS, CLOSED -> {}
    }
  }

  /** A lost SYN is sent again each second. */
  private void connect() {
    Cluster cluster = machine.cluster;
    if (cluster.now() - began >= CONNECT_NANOS) {
      broke("it does not answer");
      return;
    }
    if (from == null || !cluster.carries(machine, from) || !cluster.carries(from, machine)) {
      next(Step.CONNECTS, Scheduler.SECOND);
      return;
    }
    Daemon theirs = from.daemon();
    if (theirs == null || !theirs.sync.listens()) {
      broke("it refuses the connection");
      return;
    }
    var made = new SyncSocket(machine);
    theirs.sync.accept(made.connect(from), machine);
    made.onReadable(() -> sync.thread.run(read));
    made.say(sync.hello);
    socket = made;
    next(Step.READS, Timing.SILENCE);
  }

  private void read() {
    while (step == Step.READS && socket != null) {
      Message message = socket.read();
      if (message == null) {
        return;
      }
      next(Step.READS, Timing.SILENCE);
      hear(message);
    }
  }

  private void hear(Message message) {
    Stage before = receiver.stage();
    ConnectionStore store = sync.store();
    Next next = receiver.on(message, store == null ? null : store.holding());
    if (next instanceof Next.Leave(String why)) {
      broke(why);
      return;
    }
    tried = true;
    absence = null;
    reason = "";
    if (message instanceof Message.Summary(DirectorSummary theirs)) {
      summary = theirs;
      name = theirs.name();
    } else if (message instanceof Message.End) {
      knownAt = receiver.stage() == Stage.IN_STEP ? machine.clock.nanos() : null;
    }
    follow(next);
    if (receiver.stage() != before || message instanceof Message.Summary) {
      sync.changed();
    } else if (message instanceof Message.End) {
      sync.progressed();
    }
  }

  private void follow(Next next) {
    switch (next) {
      case Next.Listen _, Next.Removed _, Next.Leave _ -> {}
      case Next.Say(Message.Have have) -> Objects.requireNonNull(socket).say(have);
      case Next.Wait _ -> {
        reason = "nothing forwards here yet";
        next(Step.AWAITS_PLANE, Timing.SIGN_OF_LIFE);
      }
      case Next.Enter(List<SharedConnection> connections) -> {
        step = Step.ENTERS;
        sync.daemon.director.thread.post(() -> enter(connections));
      }
    }
  }

  /** On the director's thread, which owns the plane. */
  private void enter(List<SharedConnection> connections) {
    ConnectionStore store = sync.store();
    if (store == null) {
      receiver.notEntered();
    } else {
      taken += connections.size();
      unknown += store.enter(connections).unknown();
    }
    sync.thread.post(() -> {
      if (step == Step.ENTERS) {
        next(Step.READS, Timing.SILENCE);
        read();
      }
    });
  }

  void storeChanged() {
    if (step == Step.AWAITS_PLANE) {
      sync.thread.post(() -> {
        ConnectionStore store = sync.store();
        if (step == Step.AWAITS_PLANE && store != null) {
          next(Step.READS, Timing.SILENCE);
          follow(receiver.forwards(store.holding()));
          read();
        }
      });
    }
  }

  private void broke(String why) {
    boolean worked =
        receiver.stage() == Stage.IN_STEP && Timing.lasted(machine.cluster.now() - began);
    close();
    receiver.broke();
    tried = true;
    reason = why;
    summary = null;
    absence =
        new SyncSnapshot.Absence(
            name, absence == null ? machine.clock.moment().instant() : absence.since());
    failures = worked ? 0 : failures + 1;
    next(Step.PAUSES, Timing.beforeAttempt(failures, machine.random.nextDouble()));
    sync.changed();
  }

  void close() {
    step = Step.CLOSED;
    if (socket != null) {
      socket.close();
      socket = null;
    }
  }
}
