package dev.sluice.sim.cluster;

import dev.sluice.lvs.connection.ConnectionStore.Entered;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.machine.ReceivingLink;
import dev.sluice.sync.machine.ReceivingLink.Step;
import dev.sluice.sync.machine.Timing;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The socket and the timer of a {@link ReceivingLink}. */
final class IncomingConnections {
  private static final long SLOW_PAGE = 4 * Scheduler.SECOND;

  final ReceivingLink link;
  final IncomingRecords records;

  private final SyncThread sync;
  private final Machine machine;
  private final Scheduler.Timer timer;
  private final Runnable read = this::read;
  private Wait waitsFor = Wait.NEXT_ATTEMPT;
  private @Nullable SyncSocket socket;

  /** The true time at which the wait ends. */
  private long due;

  private long connectDeadline;

  /** Where the driver's thread would block. */
  private enum Wait {
    NEXT_ATTEMPT,
    SYN_ACK,
    MESSAGE,
    DIRECTOR,
    PLANE,
    NOTHING
  }

  IncomingConnections(SyncThread sync, InetAddress address) {
    this.sync = sync;
    this.machine = sync.machine;
    this.link = new ReceivingLink(sync, address);
    this.records = new IncomingRecords(sync);
    this.timer = sync.thread.timer(this::onTimer);
    await(Wait.NEXT_ATTEMPT, sync.thread.delay());
  }

  private void await(Wait what, long nanos) {
    waitsFor = what;
    due = machine.cluster.now() + nanos;
    timer.set(due);
  }

  private void onTimer() {
    read();
    if (machine.cluster.now() < due) {
      return;
    }
    switch (waitsFor) {
      case NEXT_ATTEMPT -> {
        link.onConnecting();
        connectDeadline = machine.cluster.now() + Timing.CONNECT;
        connect();
      }
      case SYN_ACK -> connect();
      case MESSAGE -> fail("it stopped responding");
      case PLANE -> pollPlane();
      case DIRECTOR, NOTHING -> {}
    }
  }

  /** A lost SYN is sent again each second. */
  private void connect() {
    Cluster cluster = machine.cluster;
    if (cluster.now() >= connectDeadline) {
      fail("it does not answer");
      return;
    }
    Machine peer = cluster.machineAt(link.address());
    if (peer == null || !cluster.carries(machine, peer) || !cluster.carries(peer, machine)) {
      await(Wait.SYN_ACK, Scheduler.SECOND);
      return;
    }
    Daemon theirs = peer.daemon();
    if (theirs == null || !theirs.sync.listens()) {
      fail("it refuses the connection");
      return;
    }
    var made = new SyncSocket(machine);
    theirs.sync.accept(made.connect(peer), machine, link.address());
    made.onReadable(() -> sync.thread.run(read));
    made.say(sync.hello());
    socket = made;
    await(Wait.MESSAGE, Timing.SILENCE);
  }

  private void read() {
    try {
      while (waitsFor == Wait.MESSAGE && socket != null) {
        Message message = socket.read();
        if (message == null) {
          return;
        }
        if (message instanceof Message.Hello hello) {
          records.onGreeted(hello.director());
        } else if (message instanceof Message.End) {
          Optional.ofNullable(records.onRound(link.wantsRecords())).ifPresent(socket::write);
        }
        follow(link.onMessage(message, socket));
      }
    } catch (IOException e) {
      fail(String.valueOf(e.getMessage()));
    }
  }

  private void follow(Step step) {
    switch (step) {
      case Step.Read _ -> await(Wait.MESSAGE, Timing.SILENCE);
      case Step.Enter enter -> {
        waitsFor = Wait.DIRECTOR;
        Runnable post = () -> sync.daemon.director.thread.post(() -> enter(enter));
        if (machine.syncIsSlow) {
          machine.cluster.scheduler.after(SLOW_PAGE, post);
        } else {
          post.run();
        }
      }
      case Step.AwaitPlane _ -> await(Wait.PLANE, Timing.SIGN_OF_LIFE);
      case Step.Close close -> fail(close.reason());
    }
  }

  /** On the director's thread, which owns the plane. */
  private void enter(Step.Enter step) {
    Entered result = sync.enter(link.address(), step.connections());
    sync.thread.post(() -> {
      if (waitsFor == Wait.DIRECTOR) {
        link.onEntered(step, result);
        await(Wait.MESSAGE, Timing.SILENCE);
        read();
      }
    });
  }

  void storeChanged() {
    if (waitsFor == Wait.PLANE) {
      sync.thread.post(this::pollPlane);
    }
  }

  private void pollPlane() {
    if (waitsFor == Wait.PLANE && socket != null) {
      try {
        follow(link.pollPlane(socket));
        read();
      } catch (IOException e) {
        fail(String.valueOf(e.getMessage()));
      }
    }
  }

  private void fail(String reason) {
    close();
    records.onLinkLost();
    await(Wait.NEXT_ATTEMPT, link.onClosed(reason, machine.random.nextDouble()));
  }

  void close() {
    waitsFor = Wait.NOTHING;
    if (socket != null) {
      socket.close();
      socket = null;
    }
  }
}
