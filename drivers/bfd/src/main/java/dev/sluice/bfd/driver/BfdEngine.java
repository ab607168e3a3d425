package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdDesired;
import dev.sluice.bfd.BfdListener;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.bfd.codec.ControlPacket;
import dev.sluice.bfd.machine.Session;
import dev.sluice.bfd.machine.SessionAction;
import dev.sluice.bfd.machine.SessionEvent;
import dev.sluice.bfd.machine.SessionHost;
import dev.sluice.bfd.machine.SessionTable;
import dev.sluice.linux.loop.EventLoop;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.security.SecureRandom;

/** The engine of the BFD thread: packets and timers go in, packets and events come out. */
final class BfdEngine implements SessionHost<RunningSession>, AutoCloseable {
  private static final SessionEvent.TimerExpired TICK = new SessionEvent.TimerExpired();
  private static final SessionEvent.PacketsLost LOST = new SessionEvent.PacketsLost();

  /** A timer that is so late may have been overtaken by packets. */
  private static final long LATE_NANOS = 1_000_000L;

  final EventLoop loop;
  final BfdListener listener;
  final SessionTable<RunningSession> table;
  final Discriminators discriminators = new Discriminators();
  final SecureRandom random = new SecureRandom();

  private final Arena arena = Arena.ofShared();
  private final MemorySegment out = arena.allocate(ControlPacket.MOST);
  private final PacketReceiver receiver;
  final SessionSockets sockets;
  private final EventLoop.Timer adminDownTimer;
  private boolean realTime;

  private BfdEngine(EventLoop loop, BfdListener listener) {
    this.loop = loop;
    this.listener = listener;
    this.receiver = new PacketReceiver(this, arena);
    this.table = new SessionTable<>(this, listener);
    this.adminDownTimer = loop.timer(table::repeatAdminDown);
    try {
      this.sockets = new SessionSockets(this, receiver);
    } catch (RuntimeException e) {
      arena.close();
      throw e;
    }
  }

  /** Opens what the thread needs, in the calling thread's namespace. */
  static BfdEngine open(EventLoop loop, BfdListener listener) {
    return new BfdEngine(loop, listener);
  }

  /** To be called first in the thread. */
  void enterThread() {
    realTime = BfdThreadPriority.realTime(listener);
  }

  // --- what is wanted ---------------------------------------------------------------------------

  void apply(BfdDesired desired) {
    sockets.forgetSubnets();
    receiver.tellAgain();
    table.apply(desired);
    sockets.closeUnused();
  }

  /** Ends all sessions; {@code then} runs when AdminDown was sent to their peers. */
  void stopAll(Runnable then) {
    table.stopAll(then);
    sockets.closeUnused();
  }

  @Override
  public long nowNanos() {
    return loop.nowNanos();
  }

  @Override
  public RunningSession create(BfdSettings settings, boolean caller) {
    long now = loop.nowNanos();
    Session session = new Session(settings, discriminators.fresh(random), random.nextLong(), now);
    return new RunningSession(session, caller, random.nextInt(), loop, this::onTimer);
  }

  @Override
  public void start(RunningSession running) {
    discriminators.add(running);
    sockets.give(running);
  }

  @Override
  public boolean returnsEcho(BfdSettings.Ends ends) {
    return InterfaceLookup.forwards(ends.peer(), ends.device());
  }

  @Override
  public void detach(RunningSession running) {
    running.timer.cancel();
    discriminators.remove(running);
  }

  @Override
  public void scheduleAdminDown(long nanos) {
    adminDownTimer.after(nanos);
  }

  // --- what happens -----------------------------------------------------------------------------

  private void onTimer(RunningSession running) {
    long now = loop.nowNanos();
    long deadline = running.session.deadlineNanos();
    ControlPort port = running.port;
    if (port != null && deadline <= now) {
      boolean silent = running.session.silenceEndsNanos() <= now;
      if (silent || now - deadline >= LATE_NANOS) {
        receiver.drain(port);
      }
      if (silent && port.socket.dropped() != running.dropped) {
        table.dispatch(running, LOST, now, now);
      }
      table.dispatch(running, TICK, now, now);
    }
    arm(running);
  }

  /**
   * Sets the timer. A deadline that has moved away is noticed when the timer expires, which is
   * cheaper.
   */
  @Override
  public void arm(RunningSession running) {
    long deadline = running.session.deadlineNanos();
    if (running.port != null
        && deadline != Session.NONE
        && (!running.timer.armed() || running.timer.deadlineNanos() > deadline)) {
      running.timer.at(deadline);
    }
  }

  @Override
  public void send(RunningSession running, SessionAction.Send as) {
    PacketSender sender = running.sender;
    if (sender == null) {
      return;
    }
    int _ = running.session.packet(as).write(out);
    boolean sent = sender.send(out, running.association.seal(out)) > 0;
    running.counters.add(sent ? BfdCounter.SENT : BfdCounter.SEND_FAILED);
    if (!sent && !running.sendFailed) {
      running.sendFailed = true;
      sockets.lookAgain();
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
  public void close(RunningSession running) {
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
