package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdDesired;
import dev.sluice.bfd.BfdDesired.Callers;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdListener;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.ControlPacket;
import dev.sluice.bfd.machine.BfdMachine;
import dev.sluice.bfd.machine.Session;
import dev.sluice.bfd.machine.SessionAction;
import dev.sluice.bfd.machine.SessionEvent;
import dev.sluice.bfd.machine.StateChangeCause;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.loop.EventLoop;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The engine of the BFD thread: packets and timers go in, packets and events come out. */
final class BfdEngine implements AutoCloseable {
  private static final SessionEvent.TimerExpired TICK = new SessionEvent.TimerExpired();
  private static final SessionEvent.PacketsLost LOST = new SessionEvent.PacketsLost();

  /** A timer that is so late may have been overtaken by packets. */
  private static final long LATE_NANOS = 1_000_000L;

  final EventLoop loop;
  final BfdListener listener;
  final List<RunningSession> sessions = new ArrayList<>();
  final Discriminators discriminators = new Discriminators();
  final SecureRandom random = new SecureRandom();

  private final Arena arena = Arena.ofShared();
  private final MemorySegment out = arena.allocate(ControlPacket.MOST);
  private final List<SessionAction> actions = new ArrayList<>();
  private final PacketReceiver receiver;
  final SessionSockets sockets;
  private final AdminDownRepeater adminDowns;
  private Callers callers = Callers.none();
  private boolean realTime;

  private BfdEngine(EventLoop loop, BfdListener listener) {
    this.loop = loop;
    this.listener = listener;
    this.receiver = new PacketReceiver(this, arena);
    this.adminDowns = new AdminDownRepeater(this);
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

  /** Sessions between the same ends go on, even if all else about them is different. */
  void apply(BfdDesired desired) {
    callers = desired.callers();
    sockets.forgetSubnets();
    receiver.tellAgain();
    Set<RunningSession> kept = new LinkedHashSet<>();
    for (BfdSettings settings : desired.sessions()) {
      RunningSession present = present(settings);
      if (present == null) {
        present = add(settings, false);
      } else if (kept.contains(present)) {
        listener.on(
            new BfdEvent.Warning(
                "BFD session %s is left out: %s is between the same ends"
                    .formatted(settings.name(), present.party.name())));
        continue;
      } else {
        resettle(present, settings, false);
      }
      kept.add(present);
    }
    // Lists follow the file's order.
    sessions.removeAll(kept);
    sessions.addAll(0, kept);
    for (RunningSession running : List.copyOf(sessions)) {
      if (!kept.contains(running) && !becomesCaller(running)) {
        end(running);
      }
    }
    sockets.closeUnused();
  }

  private @Nullable RunningSession present(BfdSettings settings) {
    for (RunningSession running : sessions) {
      if (running.settings.ends().equals(settings.ends())) {
        return running;
      }
    }
    // A peer that called us before it was configured here.
    for (RunningSession running : sessions) {
      String device = settings.ends().device();
      if (running.caller()
          && !settings.ends().multihop()
          && running.settings.ends().peer().equals(settings.ends().peer())
          && (device == null || device.equals(running.settings.ends().device()))) {
        return running;
      }
    }
    return null;
  }

  /** Begins a session; the machine speaks as soon as it has its place. */
  RunningSession add(BfdSettings settings, boolean caller) {
    long now = loop.nowNanos();
    Session session = new Session(settings, discriminators.fresh(random), random.nextLong(), now);
    RunningSession running =
        new RunningSession(session, settings, caller, random.nextInt(), loop, this::onTimer);
    sessions.add(running);
    discriminators.add(running);
    sockets.give(running);
    return running;
  }

  private void resettle(RunningSession running, BfdSettings settings, boolean caller) {
    if (running.settings.equals(settings) && running.caller() == caller) {
      return;
    }
    running.resettle(settings, caller);
    tell(running);
  }

  /**
   * Passes the wanted settings to the state machine, with echo only where the kernel returns it.
   */
  void tell(RunningSession running) {
    BfdSettings wanted = running.settings;
    BfdSettings.Pace pace = wanted.pace();
    if (!pace.minEchoRx().isZero()
        && !InterfaceLookup.forwards(wanted.ends().peer(), wanted.ends().device())) {
      wanted =
          wanted.with(
              new BfdSettings.Pace(
                  pace.minTx(), pace.minRx(), pace.idleTx(), pace.multiplier(), Duration.ZERO));
    }
    if (!wanted.equals(running.session.settings())) {
      long now = loop.nowNanos();
      dispatch(running, new SessionEvent.SettingsReplaced(wanted), now, now);
    }
  }

  /**
   * A session that is no longer configured may go on as a caller's: two routers change their roles.
   */
  private boolean becomesCaller(RunningSession running) {
    BfdSettings.Ends ends = running.settings.ends();
    String device = ends.device();
    boolean may =
        device != null
            && callers.devices().contains(device)
            && (running.caller()
                || (running.session.state() == BfdState.UP
                    && !ends.multihop()
                    && running.settings.equals(
                        BfdSettings.of(running.settings.name(), ends, running.settings.pace()))
                    && calling() < Callers.MOST));
    if (may) {
      resettle(running, callerSettings(ends), true);
    }
    return may;
  }

  int calling() {
    int count = 0;
    for (RunningSession running : sessions) {
      count += running.caller() ? 1 : 0;
    }
    return count;
  }

  Callers callers() {
    return callers;
  }

  BfdSettings callerSettings(BfdSettings.Ends ends) {
    String name = Addresses.text(ends.peer()) + "%" + ends.device();
    return BfdSettings.of(name, ends, callers.pace()).passive(true);
  }

  /** Sends AdminDown, so that the peer does not take our end for a failure. */
  private void end(RunningSession running) {
    boolean heard = running.waitsFor.isEmpty() && running.session.state().hears();
    if (running.waitsFor.isEmpty() && running.session.state() != BfdState.ADMIN_DOWN) {
      long now = loop.nowNanos();
      actions.clear();
      BfdMachine.on(
          running.session,
          new SessionEvent.SettingsReplaced(running.settings.adminDown(true)),
          now,
          now,
          actions);
      for (SessionAction action : actions) {
        if (action instanceof SessionAction.Send send) {
          send(running, send);
        }
      }
    }
    if (heard) {
      forget(running);
      adminDowns.add(running);
    } else {
      remove(running);
    }
  }

  private void remove(RunningSession running) {
    forget(running);
    running.close();
  }

  private void forget(RunningSession running) {
    running.timer.cancel();
    sessions.remove(running);
    discriminators.remove(running);
  }

  /** Ends all sessions; {@code then} runs when AdminDown was sent to their peers. */
  void stopAll(Runnable then) {
    callers = Callers.none(); // no new session begins meanwhile
    List.copyOf(sessions).forEach(this::end);
    sockets.closeUnused();
    adminDowns.whenDone(then);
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
        dispatch(running, LOST, now, now);
      }
      dispatch(running, TICK, now, now);
    }
    arm(running);
  }

  /**
   * Sets the timer. A deadline that has moved away is noticed when the timer expires, which is
   * cheaper.
   */
  void arm(RunningSession running) {
    long deadline = running.session.deadlineNanos();
    if (running.port != null
        && deadline != Session.NONE
        && (!running.timer.armed() || running.timer.deadlineNanos() > deadline)) {
      running.timer.at(deadline);
    }
  }

  /** Gives a session an event and does what follows. */
  void dispatch(RunningSession running, SessionEvent event, long atNanos, long nowNanos) {
    Session session = running.session;
    boolean wasUp = session.state() == BfdState.UP;
    boolean wasHeld = session.peerState() == BfdState.ADMIN_DOWN;
    actions.clear();
    BfdMachine.on(session, event, atNanos, nowNanos, actions);
    if (!wasUp && !wasHeld && session.peerState() == BfdState.ADMIN_DOWN) {
      listener.on(new BfdEvent.PeerAdminDown(running.party));
    }
    boolean forgotten = false;
    for (int i = 0; i < actions.size(); i++) {
      switch (actions.get(i)) {
        case SessionAction.Send send -> send(running, send);
        case SessionAction.StateChanged(BfdState from, BfdState to, StateChangeCause cause) ->
            changed(running, from, to, cause, nowNanos);
        case SessionAction.PeerForgotten _ -> forgotten = true;
        case SessionAction.Count(BfdCounter counter) -> running.counters.add(counter);
      }
    }
    if (forgotten && running.caller()) {
      remove(running);
      listener.on(new BfdEvent.CallerLeft(running.party));
    } else {
      arm(running);
    }
  }

  void send(RunningSession running, SessionAction.Send as) {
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

  private void changed(
      RunningSession running, BfdState from, BfdState to, StateChangeCause cause, long now) {
    running.since = Instant.now();
    running.reported.clear();
    if (to == BfdState.UP) {
      running.counters.add(BfdCounter.BECAME_UP);
      listener.on(new BfdEvent.Up(running.party));
      return;
    }
    if (from != BfdState.UP) {
      return;
    }
    running.counters.add(BfdCounter.LEFT_UP);
    BfdEvent.Party party = running.party;
    switch (cause) {
      case TIMED_OUT -> {
        running.counters.add(BfdCounter.TIMED_OUT);
        Duration silence = Duration.ofNanos(now - running.session.heardNanos());
        listener.on(new BfdEvent.TimedOut(party, silence, now));
      }
      case PEER_DOWN ->
          listener.on(new BfdEvent.PeerSaidDown(party, running.session.peerDiagnostic()));
      case PEER_ADMIN_DOWN -> {
        running.counters.add(BfdCounter.TAKEN_DOWN);
        listener.on(new BfdEvent.PeerAdminDown(party));
      }
      case STOOD_STILL -> listener.on(new BfdEvent.StoodStill(party));
      case ADMIN_DOWN -> {
        running.counters.add(BfdCounter.TAKEN_DOWN);
        listener.on(new BfdEvent.AdminDown(party));
      }
      case PEER_HEARD, ENABLED -> {}
    }
  }

  BfdSnapshot snapshot() {
    long now = loop.nowNanos();
    return new BfdSnapshot(
        sessions.stream().map(running -> running.snapshot(now)).toList(),
        realTime,
        receiver.unmatched(),
        sockets.heldPorts());
  }

  @Override
  public void close() {
    sessions.forEach(RunningSession::close);
    adminDowns.close();
    sockets.close();
    arena.close();
  }
}
