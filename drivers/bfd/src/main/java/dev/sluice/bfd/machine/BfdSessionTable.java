package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdDesiredState;
import dev.sluice.bfd.BfdDesiredState.UnsolicitedPolicy;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdListener;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdState;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Manages the life cycle of all BFD sessions. It starts, updates and ends sessions to match the
 * desired state, and admits <em>callers</em>, which are peers that start a session without being
 * configured. It also passes events to {@link BfdStateMachine}, performs the resulting actions, and
 * reports state changes to the {@link BfdListener}.
 *
 * <p>Sockets, timers and the clock come from a {@link BfdSessionEnvironment}, so the driver and the
 * simulator share this code. The table is used by one thread, and allocates nothing in the steady
 * state.
 *
 * @param <S> the host's session type, which adds the host's own data
 */
public final class BfdSessionTable<S extends ManagedBfdSession> {
  private static final int SINGLE_HOP_TTL = 255;

  private final BfdSessionEnvironment<S> host;
  private final BfdListener listener;
  private final List<S> sessions = new ArrayList<>();
  private final List<S> view = Collections.unmodifiableList(sessions);
  private final List<BfdSessionAction> actions = new ArrayList<>();
  private final AdminDownRepeater<S> adminDowns;
  private UnsolicitedPolicy callers = UnsolicitedPolicy.none();

  /** The pause that the peers are asked to tolerate, or zero. */
  private Duration pause = Duration.ZERO;

  /** The sessions whose peers have not yet confirmed {@link #pause}. */
  private final Set<S> unconfirmed = new HashSet<>();

  private Runnable onConfirmed = () -> {};

  public BfdSessionTable(BfdSessionEnvironment<S> host, BfdListener listener) {
    this.host = host;
    this.listener = listener;
    this.adminDowns = new AdminDownRepeater<>(host, view);
  }

  /**
   * Returns a live view of the sessions: the configured ones in the order of the configuration
   * file, and then the callers.
   */
  public List<S> sessions() {
    return view;
  }

  /**
   * Starts, updates and ends sessions to match the desired state. A session with unchanged
   * endpoints continues, even if all its other settings change.
   */
  public void apply(BfdDesiredState desired) {
    callers = desired.callers();
    Set<S> kept = new LinkedHashSet<>();
    for (BfdSettings settings : desired.sessions()) {
      S present = findExisting(settings);
      if (present == null) {
        present = add(settings, false);
      } else if (kept.contains(present)) {
        listener.on(
            new BfdEvent.Warning(
                "BFD session %s is ignored: %s has the same endpoints"
                    .formatted(settings.name(), present.party().name())));
        continue;
      } else {
        replaceSettings(present, settings, false);
      }
      kept.add(present);
    }
    // Keep the sessions in the order of the configuration file, for reports.
    sessions.removeAll(kept);
    sessions.addAll(0, kept);
    for (S running : List.copyOf(sessions)) {
      if (!kept.contains(running) && !becomesCaller(running)) {
        end(running);
      }
    }
  }

  private @Nullable S findExisting(BfdSettings settings) {
    for (S running : sessions) {
      if (running.settings().ends().equals(settings.ends())) {
        return running;
      }
    }
    // The peer may have started a session as a caller before it was configured here.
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

  /** Starts a session, which sends as soon as the host has given it its sockets. */
  private S add(BfdSettings settings, boolean caller) {
    S running = host.create(settings, caller);
    sessions.add(running);
    host.start(running);
    return running;
  }

  private void replaceSettings(S running, BfdSettings settings, boolean caller) {
    if (running.settings().equals(settings) && running.caller() == caller) {
      return;
    }
    running.replaceSettings(settings, caller);
    updateSettings(running);
  }

  /**
   * Asks all peers to tolerate a pause of this daemon, by raising the multipliers in our packets. A
   * duration of zero restores the configured multipliers.
   *
   * @param then runs when the peers of all sessions that are Up have confirmed the change. It does
   *     not run if another call comes first
   */
  public void announcePause(Duration duration, Runnable then) {
    pause = duration;
    unconfirmed.clear();
    onConfirmed = then;
    sessions.forEach(this::updateSettings);
    sessions.stream().filter(running -> running.session.polling).forEach(unconfirmed::add);
    if (unconfirmed.isEmpty()) {
      then.run();
    }
  }

  private void stopAwaitingConfirmation(S running) {
    if (unconfirmed.remove(running) && unconfirmed.isEmpty()) {
      onConfirmed.run();
    }
  }

  /**
   * Passes the desired settings to the state machine, with a multiplier that covers an announced
   * pause. Echo is turned off unless the kernel returns echo packets.
   */
  public void updateSettings(S running) {
    BfdSettings.Timing timing =
        running.settings().timing().tolerating(pause, running.session.txInterval());
    if (!timing.minEchoRx().isZero() && !host.returnsEcho(running.settings().ends())) {
      timing = timing.withoutEcho();
    }
    BfdSettings wanted = running.settings().with(timing);
    if (!wanted.equals(running.session.settings())) {
      long now = host.nowNanos();
      dispatch(running, new BfdSessionInput.SettingsReplaced(wanted), now, now);
    }
  }

  /**
   * Converts a session that is no longer configured into a caller's session if it qualifies, and
   * returns whether it did. This keeps the session up when two routers swap roles.
   */
  private boolean becomesCaller(S running) {
    BfdSettings.Endpoints ends = running.settings().ends();
    String device = ends.device();
    boolean qualifies =
        device != null
            && callers.devices().contains(device)
            && (running.caller()
                || (running.session.state() == BfdState.UP
                    && !ends.multihop()
                    && running
                        .settings()
                        .equals(
                            BfdSettings.of(
                                running.settings().name(), ends, running.settings().timing()))
                    && callerCount() < UnsolicitedPolicy.MAX_UNSOLICITED_PEERS));
    if (qualifies) {
      replaceSettings(running, callerSettings(ends), true);
    }
    return qualifies;
  }

  private int callerCount() {
    int count = 0;
    for (S running : sessions) {
      count += running.caller() ? 1 : 0;
    }
    return count;
  }

  /** Returns the policy for peers that start a session without being configured. */
  public UnsolicitedPolicy callers() {
    return callers;
  }

  /** Returns why a packet that belongs to no session may not start one, or null if it may. */
  public @Nullable BfdCounter callerRefusal(
      BfdState state, boolean multihop, boolean authenticated, int hopLimit) {
    if (callers.devices().isEmpty() || multihop || state != BfdState.DOWN || authenticated) {
      return BfdCounter.UNKNOWN_PEER;
    }
    if (hopLimit != SINGLE_HOP_TTL) {
      return BfdCounter.TTL;
    }
    return callerCount() >= UnsolicitedPolicy.MAX_UNSOLICITED_PEERS
        ? BfdCounter.TOO_MANY_CALLERS
        : null;
  }

  /**
   * Starts a passive session with an unconfigured neighbor on one of the devices of {@link
   * #callers}.
   */
  public S addCaller(InetAddress peer, InetAddress local, String device) {
    return add(callerSettings(new BfdSettings.Endpoints(peer, local, device, null, false)), true);
  }

  private BfdSettings callerSettings(BfdSettings.Endpoints ends) {
    String name = Addresses.text(ends.peer()) + "%" + ends.device();
    return BfdSettings.of(name, ends, callers.timing()).passive(true);
  }

  /** Ends a session. Sends AdminDown, so that the peer does not treat the end as a failure. */
  private void end(S running) {
    boolean peerActive = running.canSend() && running.session.state().isInitOrUp();
    if (running.canSend() && running.session.state() != BfdState.ADMIN_DOWN) {
      long now = host.nowNanos();
      actions.clear();
      BfdStateMachine.on(
          running.session,
          new BfdSessionInput.SettingsReplaced(running.settings().adminDown(true)),
          now,
          now,
          actions);
      for (BfdSessionAction action : actions) {
        if (action instanceof BfdSessionAction.Send send) {
          host.send(running, send);
        }
      }
    }
    if (peerActive) {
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
    stopAwaitingConfirmation(running);
  }

  /** Ends all sessions, and runs {@code then} once AdminDown has been sent to their peers. */
  public void stopAll(Runnable then) {
    callers = UnsolicitedPolicy.none(); // No caller may start a session during the stop.
    List.copyOf(sessions).forEach(this::end);
    adminDowns.whenDone(then);
  }

  /** Passes an event to a session's state machine, and performs the resulting actions. */
  public void dispatch(S running, BfdSessionInput event, long atNanos, long nowNanos) {
    BfdSessionVariables session = running.session;
    boolean wasUp = session.state() == BfdState.UP;
    boolean peerWasAdminDown = session.peerState() == BfdState.ADMIN_DOWN;
    actions.clear();
    BfdStateMachine.on(session, event, atNanos, nowNanos, actions);
    if (!wasUp && !peerWasAdminDown && session.peerState() == BfdState.ADMIN_DOWN) {
      listener.on(new BfdEvent.PeerAdminDown(running.party()));
    }
    boolean forgotten = false;
    for (int i = 0; i < actions.size(); i++) {
      switch (actions.get(i)) {
        case BfdSessionAction.Send send -> host.send(running, send);
        case BfdSessionAction.StateChanged change -> onStateChanged(running, change, nowNanos);
        case BfdSessionAction.PeerForgotten _ -> forgotten = true;
        case BfdSessionAction.Count(BfdCounter counter) -> running.count(counter);
      }
    }
    if (!session.polling) {
      stopAwaitingConfirmation(running);
    }
    if (forgotten && running.caller()) {
      remove(running);
      listener.on(new BfdEvent.CallerLeft(running.party()));
    } else {
      host.arm(running);
    }
  }

  private void onStateChanged(S running, BfdSessionAction.StateChanged change, long now) {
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
        Duration silence = Duration.ofNanos(now - running.session.lastReceivedNanos());
        listener.on(new BfdEvent.TimedOut(party, silence, now));
      }
      case PEER_DOWN ->
          listener.on(new BfdEvent.PeerSaidDown(party, running.session.peerDiagnostic()));
      case PEER_ADMIN_DOWN -> {
        running.count(BfdCounter.TAKEN_DOWN);
        listener.on(new BfdEvent.PeerAdminDown(party));
      }
      case LOCAL_STALL -> listener.on(new BfdEvent.StoodStill(party));
      case ADMIN_DOWN -> {
        running.count(BfdCounter.TAKEN_DOWN);
        listener.on(new BfdEvent.AdminDown(party));
      }
      case PACKET_RECEIVED, ENABLED -> {}
    }
  }

  /**
   * Sends AdminDown again for the removed sessions, when the timer of {@link
   * BfdSessionEnvironment#scheduleAdminDown} fires.
   */
  public void repeatAdminDown() {
    adminDowns.repeat();
  }

  /** Closes all sessions without notifying their peers. */
  public void close() {
    sessions.forEach(host::close);
    adminDowns.close();
  }
}
