package dev.sluice.sim.cluster;

import dev.sluice.lvs.connection.ConnectionStore.InsertResult;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.machine.ReceivingLink;
import dev.sluice.sync.machine.ReceivingLink.Step;
import dev.sluice.sync.machine.SyncTiming;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the inbound direction of connection sync from one peer. It connects to the peer, passes
 * the messages to the real {@link ReceivingLink}, and reconnects after a failure.
 *
 * <p>The real driver blocks a thread for each peer. Here, {@code waitsFor} records where that
 * thread would be blocked, and a timer of the {@link SimulatedSyncThread} resumes the work.
 */
final class InboundSyncLink {
  /**
   * How long it takes to insert one page of connections while the fault of a slow sync is active.
   */
  private static final long SLOW_INSERT_NANOS = 4 * DiscreteEventScheduler.SECOND;

  final ReceivingLink link;
  final InboundSyncRecords records;

  private final SimulatedSyncThread sync;
  private final SimulatedHost host;
  private final DiscreteEventScheduler.Timer timer;
  private final Runnable read = this::read;
  private Wait waitsFor = Wait.NEXT_ATTEMPT;
  private @Nullable SimulatedSyncSocket socket;

  /** The simulation time at which the current wait ends. */
  private long deadline;

  private long connectDeadline;

  /**
   * What the real driver's thread would be blocked on: the next connection attempt, the peer's
   * SYN-ACK, a message, the director's insertion of connections, or the opening of the data plane.
   */
  private enum Wait {
    NEXT_ATTEMPT,
    SYN_ACK,
    MESSAGE,
    DIRECTOR,
    PLANE,
    NOTHING
  }

  InboundSyncLink(SimulatedSyncThread sync, InetAddress address) {
    this.sync = sync;
    this.host = sync.host;
    this.link = new ReceivingLink(sync, address);
    this.records = new InboundSyncRecords(sync);
    this.timer = sync.thread.timer(this::onTimer);
    await(Wait.NEXT_ATTEMPT, sync.thread.delay());
  }

  private void await(Wait what, long nanos) {
    waitsFor = what;
    deadline = host.cluster.now() + nanos;
    timer.set(deadline);
  }

  private void onTimer() {
    read();
    if (host.cluster.now() < deadline) {
      return;
    }
    switch (waitsFor) {
      case NEXT_ATTEMPT -> {
        link.onConnecting();
        connectDeadline = host.cluster.now() + SyncTiming.CONNECT_TIMEOUT_NANOS;
        connect();
      }
      case SYN_ACK -> connect();
      case MESSAGE -> fail("it stopped responding");
      case PLANE -> pollPlane();
      case DIRECTOR, NOTHING -> {}
    }
  }

  /**
   * Connects to the peer. If the network drops the SYN, it is sent again each second until the
   * connect timeout.
   */
  private void connect() {
    SimulatedCluster cluster = host.cluster;
    if (cluster.now() >= connectDeadline) {
      fail("it does not answer");
      return;
    }
    SimulatedHost peer = cluster.hostAt(link.address());
    if (peer == null || !cluster.canDeliver(host, peer) || !cluster.canDeliver(peer, host)) {
      await(Wait.SYN_ACK, DiscreteEventScheduler.SECOND);
      return;
    }
    SimulatedDaemon remote = peer.daemon();
    if (remote == null || !remote.sync.listens()) {
      fail("it refuses the connection");
      return;
    }
    var localSocket = new SimulatedSyncSocket(host);
    remote.sync.accept(localSocket.connect(peer), host, link.address());
    localSocket.onReadable(() -> sync.thread.run(read));
    localSocket.send(sync.hello());
    socket = localSocket;
    await(Wait.MESSAGE, SyncTiming.SILENCE_TIMEOUT_NANOS);
  }

  private void read() {
    try {
      while (waitsFor == Wait.MESSAGE && socket != null) {
        SyncMessage message = socket.read();
        if (message == null) {
          return;
        }
        if (message instanceof SyncMessage.Hello hello) {
          records.onGreeted(hello.incarnationId());
        } else if (message instanceof SyncMessage.RoundEnd) {
          Optional.ofNullable(records.onRound(link.wantsSyncRecords())).ifPresent(socket::write);
        }
        executeStep(link.onMessage(message, socket));
      }
    } catch (IOException e) {
      fail(String.valueOf(e.getMessage()));
    }
  }

  private void executeStep(Step step) {
    switch (step) {
      case Step.Read _ -> await(Wait.MESSAGE, SyncTiming.SILENCE_TIMEOUT_NANOS);
      case Step.Insert enter -> {
        waitsFor = Wait.DIRECTOR;
        Runnable post = () -> sync.daemon.director.thread.post(() -> insertConnections(enter));
        if (host.syncIsSlow) {
          host.cluster.scheduler.after(SLOW_INSERT_NANOS, post);
        } else {
          post.run();
        }
      }
      case Step.AwaitPlane _ -> await(Wait.PLANE, SyncTiming.HEARTBEAT_INTERVAL_NANOS);
      case Step.Close close -> fail(close.reason());
    }
  }

  /**
   * Inserts the peer's connections. It runs on the director's thread, which owns the data plane.
   */
  private void insertConnections(Step.Insert step) {
    InsertResult result = sync.insertConnections(link.address(), step);
    sync.thread.post(() -> {
      if (waitsFor == Wait.DIRECTOR) {
        link.onInserted(step, result);
        await(Wait.MESSAGE, SyncTiming.SILENCE_TIMEOUT_NANOS);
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
        executeStep(link.pollPlane(socket));
        read();
      } catch (IOException e) {
        fail(String.valueOf(e.getMessage()));
      }
    }
  }

  private void fail(String reason) {
    close();
    records.onLinkLost();
    await(Wait.NEXT_ATTEMPT, link.onClosed(reason, host.random.nextDouble()));
  }

  void close() {
    waitsFor = Wait.NOTHING;
    if (socket != null) {
      socket.close();
      socket = null;
    }
  }
}
