package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdDesired;
import dev.sluice.bfd.BfdDesired.Callers;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdListener;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdState;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of one thread, without sockets and clock: which of them begin, go on and end, who
 * may call, and the events that follow from their changes. In the steady state nothing allocates.
 *
 * @param <S> a session with the host's own data
 */
public final class SessionTable<S extends ManagedSession> {
  private static final int LINK_ONLY = 255;

  private final SessionHost<S> host;
  private final BfdListener listener;
  private final List<S> sessions = new ArrayList<>();
  private final List<S> view = Collections.unmodifiableList(sessions);
  private final List<SessionAction> actions = new ArrayList<>();
  private final AdminDownRepeater<S> adminDowns;
  private Callers callers = Callers.none();

  /** An empty table. */
  public SessionTable(SessionHost<S> host, BfdListener listener) {
    this.host = host;
    this.listener = listener;
    this.adminDowns = new AdminDownRepeater<>(host, view);
  }

  /** A live view: the configured sessions in the file's order, then the callers. */
  public List<S> sessions() {
    return view;
  }

  /** Sessions between the same ends go on, even if all else about them is different. */
  public void apply(BfdDesired desired) {
    callers = desired.callers();
    Set<S> kept = new LinkedHashSet<>();
    for (BfdSettings settings : desired.sessions()) {
      S present = present(settings);
      if (present == null) {
        present = add(settings, false);
      } else if (kept.contains(present)) {
        listener.on(
            new BfdEvent.Warning(
                "BFD session %s is ignored: %s has the same endpoints"
                    .formatted(settings.name(), present.party().name())));
        continue;
      } else {
        resettle(present, settings, false);
      }
      kept.add(present);
    }
    // Lists follow the file's order.
    sessions.removeAll(kept);
    sessions.addAll(0, kept);
    for (S running : List.copyOf(sessions)) {
      if (!kept.contains(running) && !becomesCaller(running)) {
        end(running);
      }
    }
  }

  private @Nullable S present(BfdSettings settings) {
    for (S running : sessions) {
      if (running.settings().ends().equals(settings.ends())) {
        return running;
      }
    }
    // A peer that called us before it was configured here.
    for (S running : sessions) {
      String device = settings.ends().device();
      if (running.caller()
          && !settings.ends().multihop()
          && running.settings().ends().peer().equals(settings.ends().peer())
          && (device == null || device.equals(running.settings().ends().device()))) {
        return running;
      }
    }
    return null;
  }

  /** Begins a session; the machine speaks as soon as it has its place. */
  private S add(BfdSettings settings, boolean caller) {
    S running = host.create(settings, caller);
    sessions.add(running);
    host.start(running);
    return running;
  }

  private void resettle(S running, BfdSettings settings, boolean caller) {
    if (running.settings().equals(settings) && running.caller() == caller) {
      return;
    }
    running.resettle(settings, caller);
    updateSettings(running);
  }

  /**
   * Passes the wanted settings to the state machine, with echo only where the kernel returns it.
   */
  public void updateSettings(S running) {
    BfdSettings wanted = running.settings();
    BfdSettings.Pace pace = wanted.pace();
    if (!pace.minEchoRx().isZero() && !host.returnsEcho(wanted.ends())) {
      wanted =
          wanted.with(
              new BfdSettings.Pace(
                  pace.minTx(), pace.minRx(), pace.idleTx(), pace.multiplier(), Duration.ZERO));
    }
    if (!wanted.equals(running.session.settings())) {
      long now = host.nowNanos();
      dispatch(running, new SessionEvent.SettingsReplaced(wanted), now, now);
    }
  }

  /**
   * A session that is no longer configured may go on as a caller's: two routers change their roles.
   */
  private boolean becomesCaller(S running) {
    BfdSettings.Ends ends = running.settings().ends();
    String device = ends.device();
    boolean may =
        device != null
            && callers.devices().contains(device)
            && (running.caller()
                || (running.session.state() == BfdState.UP
                    && !ends.multihop()
                    && running
                        .settings()
                        .equals(
                            BfdSettings.of(
                                running.settings().name(), ends, running.settings().pace()))
                    && calling() < Callers.MOST));
    if (may) {
      resettle(running, callerSettings(ends), true);
    }
    return may;
  }

  private int calling() {
    int count = 0;
    for (S running : sessions) {
      count += running.caller() ? 1 : 0;
    }
    return count;
  }

  /** Who is answered without being configured. */
  public Callers callers() {
    return callers;
  }

  /** Why a packet that belongs to no session does not begin one; null: it does. */
  public @Nullable BfdCounter callerRefusal(
      BfdState state, boolean multihop, boolean authenticated, int hopLimit) {
    if (callers.devices().isEmpty() || multihop || state != BfdState.DOWN || authenticated) {
      return BfdCounter.UNKNOWN_PEER;
    }
    if (hopLimit != LINK_ONLY) {
      return BfdCounter.TTL;
    }
    return calling() >= Callers.MOST ? BfdCounter.TOO_MANY_CALLERS : null;
  }

  /** Begins a passive session with a neighbour on one of the devices of {@link #callers}. */
  public S addCaller(InetAddress peer, InetAddress local, String device) {
    return add(callerSettings(new BfdSettings.Ends(peer, local, device, null, false)), true);
  }

  private BfdSettings callerSettings(BfdSettings.Ends ends) {
    String name = Addresses.text(ends.peer()) + "%" + ends.device();
    return BfdSettings.of(name, ends, callers.pace()).passive(true);
  }

  /** Sends AdminDown, so that the peer does not take our end for a failure. */
  private void end(S running) {
    boolean heard = running.canSend() && running.session.state().hears();
    if (running.canSend() && running.session.state() != BfdState.ADMIN_DOWN) {
      long now = host.nowNanos();
      actions.clear();
      BfdMachine.on(
          running.session,
          new SessionEvent.SettingsReplaced(running.settings().adminDown(true)),
          now,
          now,
          actions);
      for (SessionAction action : actions) {
        if (action instanceof SessionAction.Send send) {
          host.send(running, send);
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

  private void remove(S running) {
    forget(running);
    host.close(running);
  }

  private void forget(S running) {
    sessions.remove(running);
    host.detach(running);
  }

  /** Ends all sessions; {@code then} runs when AdminDown was sent to their peers. */
  public void stopAll(Runnable then) {
    callers = Callers.none(); // no new session begins meanwhile
    List.copyOf(sessions).forEach(this::end);
    adminDowns.whenDone(then);
  }

  /** Gives a session an event and does what follows. */
  public void dispatch(S running, SessionEvent event, long atNanos, long nowNanos) {
    Session session = running.session;
    boolean wasUp = session.state() == BfdState.UP;
    boolean wasHeld = session.peerState() == BfdState.ADMIN_DOWN;
    actions.clear();
    BfdMachine.on(session, event, atNanos, nowNanos, actions);
    if (!wasUp && !wasHeld && session.peerState() == BfdState.ADMIN_DOWN) {
      listener.on(new BfdEvent.PeerAdminDown(running.party()));
    }
    boolean forgotten = false;
    for (int i = 0; i < actions.size(); i++) {
      switch (actions.get(i)) {
        case SessionAction.Send send -> host.send(running, send);
        case SessionAction.StateChanged change -> changed(running, change, nowNanos);
        case SessionAction.PeerForgotten _ -> forgotten = true;
        case SessionAction.Count(BfdCounter counter) -> running.count(counter);
      }
    }
    if (forgotten && running.caller()) {
      remove(running);
      listener.on(new BfdEvent.CallerLeft(running.party()));
    } else {
      host.arm(running);
    }
  }

  private void changed(S running, SessionAction.StateChanged change, long now) {
    running.onStateChange(change);
    if (change.to() == BfdState.UP) {
      running.count(BfdCounter.BECAME_UP);
      listener.on(new BfdEvent.Up(running.party()));
      return;
    }
    if (change.from() != BfdState.UP) {
      return;
    }
    running.count(BfdCounter.LEFT_UP);
    BfdEvent.Party party = running.party();
    switch (change.cause()) {
      case TIMED_OUT -> {
        running.count(BfdCounter.TIMED_OUT);
        Duration silence = Duration.ofNanos(now - running.session.heardNanos());
        listener.on(new BfdEvent.TimedOut(party, silence, now));
      }
      case PEER_DOWN ->
          listener.on(new BfdEvent.PeerSaidDown(party, running.session.peerDiagnostic()));
      case PEER_ADMIN_DOWN -> {
        running.count(BfdCounter.TAKEN_DOWN);
        listener.on(new BfdEvent.PeerAdminDown(party));
      }
      case STOOD_STILL -> listener.on(new BfdEvent.StoodStill(party));
      case ADMIN_DOWN -> {
        running.count(BfdCounter.TAKEN_DOWN);
        listener.on(new BfdEvent.AdminDown(party));
      }
      case PEER_HEARD, ENABLED -> {}
    }
  }

  /** See {@link SessionHost#scheduleAdminDown}. */
  public void repeatAdminDown() {
    adminDowns.repeat();
  }

  /** Closes all sessions without telling their peers. */
  public void close() {
    sessions.forEach(host::close);
    adminDowns.close();
  }
}
