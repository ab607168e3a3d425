package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdDesiredState;
import dev.sluice.bfd.BfdListener;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.bfd.codec.BfdControlPacket;
import dev.sluice.bfd.machine.BfdSessionAction;
import dev.sluice.bfd.machine.BfdSessionEnvironment;
import dev.sluice.bfd.machine.BfdSessionInput;
import dev.sluice.bfd.machine.BfdSessionTable;
import dev.sluice.bfd.machine.BfdSessionVariables;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.process.MissedDeadlines;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.security.SecureRandom;

/**
 * Connects the BFD sessions to real sockets and timers. {@link BfdSessionTable} has the protocol
 * logic, and the engine is its {@link BfdSessionEnvironment}: it sends the packets and runs the
 * timers that the table requests. {@link BfdPacketReceiver} handles incoming packets, and {@link
 * BfdSocketManager} opens the sockets.
 *
 * <p>{@link BfdDriver} creates the engine. After that, only the BFD thread uses it.
 */
final class BfdEngine implements BfdSessionEnvironment<RunningBfdSession>, AutoCloseable {
  private static final BfdSessionInput.TimerExpired TICK = new BfdSessionInput.TimerExpired();
  private static final BfdSessionInput.PacketsLost LOST = new BfdSessionInput.PacketsLost();

  /**
   * If a timer fires this late, the socket is read first, because packets may have arrived
   * meanwhile.
   */
  private static final long LATE_NANOS = 1_000_000L;

  final EventLoop loop;
  final BfdListener listener;
  final BfdSessionTable<RunningBfdSession> table;
  final DiscriminatorTable discriminators = new DiscriminatorTable();
  final SecureRandom random = new SecureRandom();

  private final Arena arena = Arena.ofShared();
  private final MemorySegment out = arena.allocate(BfdControlPacket.MAX_LENGTH);
  private final BfdPacketReceiver receiver;
  final BfdSocketManager sockets;
  private final EventLoop.Timer adminDownTimer;
  private boolean realTime;

  private BfdEngine(EventLoop loop, BfdListener listener) {
    this.loop = loop;
    this.listener = listener;
    this.receiver = new BfdPacketReceiver(this, arena);
    this.table = new BfdSessionTable<>(this, listener);
    this.adminDownTimer = loop.timer(table::repeatAdminDown);
    try {
      this.sockets = new BfdSocketManager(this, receiver);
    } catch (RuntimeException e) {
      arena.close();
      throw e;
    }
  }

  /**
   * Creates an engine, whose netlink socket belongs to the network namespace of the calling thread.
   */
  static BfdEngine open(EventLoop loop, BfdListener listener) {
    return new BfdEngine(loop, listener);
  }

  /** Raises the priority of the BFD thread, which must call this method before any other. */
  void enterThread() {
    realTime = BfdThreadPriority.raise(listener);
  }

  // --- configuration ----------------------------------------------------------------------------

  void apply(BfdDesiredState desired) {
    sockets.forgetSubnets();
    receiver.resetReported();
    table.apply(desired);
    sockets.closeUnused();
  }

  /** Ends all sessions, and runs {@code then} once AdminDown has been sent to their peers. */
  void stopAll(Runnable then) {
    table.stopAll(then);
    sockets.closeUnused();
  }

  @Override
  public long nowNanos() {
    return loop.nowNanos();
  }

  @Override
  public RunningBfdSession create(BfdSettings settings, boolean caller) {
    long now = loop.nowNanos();
    BfdSessionVariables session =
        new BfdSessionVariables(
            settings, discriminators.newDiscriminator(random), random.nextLong(), now);
    return new RunningBfdSession(session, caller, random.nextInt(), loop, this::onTimer);
  }

  @Override
  public void start(RunningBfdSession running) {
    discriminators.add(running);
    sockets.assignSockets(running);
  }

  @Override
  public boolean returnsEcho(BfdSettings.Endpoints ends) {
    return InterfaceLookup.forwards(ends.peer(), ends.device());
  }

  @Override
  public void detach(RunningBfdSession running) {
    running.timer.cancel();
    discriminators.remove(running);
  }

  @Override
  public void scheduleAdminDown(long nanos) {
    adminDownTimer.after(nanos);
  }

  // --- timers and sending -----------------------------------------------------------------------

  private void onTimer(RunningBfdSession running) {
    long now = loop.nowNanos();
    long deadline = running.session.deadlineNanos();
    BfdReceiveSocket port = running.port;
    if (port != null && deadline <= now) {
      // Before the peer is declared down, read the queued packets, and check whether the socket has
      // dropped any.
      boolean silent = running.session.detectionDeadlineNanos() <= now;
      if (silent || now - deadline >= LATE_NANOS) {
        MissedDeadlines.report(now - deadline);
        receiver.drain(port);
      }
      if (silent && port.socket.dropped() != running.socketDropCount) {
        table.dispatch(running, LOST, now, now);
      }
      table.dispatch(running, TICK, now, now);
    }
    arm(running);
  }

  /**
   * Sets the session's timer, but only ever moves it earlier. If the deadline has moved later, the
   * timer fires early and is set again, which is cheaper than resetting it for every packet.
   */
  @Override
  public void arm(RunningBfdSession running) {
    long deadline = running.session.deadlineNanos();
    if (running.port != null
        && deadline != BfdSessionVariables.NO_DEADLINE
        && (!running.timer.armed() || running.timer.deadlineNanos() > deadline)) {
      running.timer.at(deadline);
    }
  }

  @Override
  public void send(RunningBfdSession running, BfdSessionAction.Send as) {
    BfdSendSocket sender = running.sender;
    if (sender == null) {
      return;
    }
    int _ = running.session.packet(as).write(out);
    boolean sent = sender.send(out, running.authenticator.sign(out)) > 0;
    running.counters.add(sent ? BfdCounter.SENT : BfdCounter.SEND_FAILED);
    if (!sent && !running.sendFailed) {
      running.sendFailed = true;
      sockets.scheduleRetry();
    } else if (running.isDownInVrf()) {
      // If the VRF was created again, sending still works, but nothing is received.
      sockets.scheduleRetry();
    }
  }

  BfdSnapshot snapshot() {
    long now = loop.nowNanos();
    return new BfdSnapshot(
        table.sessions().stream().map(running -> running.snapshot(now)).toList(),
        realTime,
        receiver.unmatched(),
        sockets.heldPorts());
  }

  @Override
  public void close(RunningBfdSession running) {
    running.close();
  }

  @Override
  public void close() {
    adminDownTimer.cancel();
    table.close();
    sockets.close();
    arena.close();
  }
}
