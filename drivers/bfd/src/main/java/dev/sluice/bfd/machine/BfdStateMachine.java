package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdDiagnostic;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.BfdControlPacket;
import java.util.List;

/**
 * The state machine of a BFD session in asynchronous mode (RFC 5880 6.8). It has no I/O and no
 * clock: {@link #on} takes an event and the time, updates the {@link BfdSessionVariables} in place,
 * and lists the actions to perform. {@link BfdSessionTable} calls it, on the BFD thread or in the
 * simulator.
 *
 * <pre>
 * state      event                                       result
 * AdminDown  any packet ................................ AdminDown, peer's intervals recorded
 * AdminDown  settings enable the session ............... Down
 * Down       peer Down ................................. Init
 * Down       peer Init ................................. Up, starts a poll
 * Down       peer Up or AdminDown ...................... Down
 * Down       detection time expires .................... Down, peer's variables reset
 * Init       peer Init or Up ........................... Up, starts a poll
 * Init       peer Down ................................. Init
 * Init       peer AdminDown ............................ Down
 * Up         peer Init or Up ........................... Up
 * Up         peer Down or AdminDown .................... Down, diagnostic 3
 * Init, Up   detection time expires .................... Down, diagnostic 1, peer reset
 * Init, Up   the same, but our socket overflowed ....... unchanged, timer restarts once
 * Init, Up   this daemon stalled ....................... unchanged, timer restarts
 * Init, Up   it stalled for the peer's detection time .. Down, no diagnostic
 * any        settings disable the session .............. AdminDown, diagnostic 7
 * any but AdminDown, the peer polls .................... Final is sent at once
 * </pre>
 *
 * <p>A change of our state or intervals is sent immediately. While Up, a change of intervals starts
 * a Poll Sequence. A longer transmit interval and a shorter detection time then take effect only
 * with the peer's Final; all other changes take effect at once (6.8.3). A new multiplier needs no
 * poll (6.8.12), but gets one, because the Final proves that the peer uses it. Nothing is allocated
 * in the steady state.
 */
public final class BfdStateMachine {
  private static final BfdSessionAction.PeerForgotten FORGOTTEN =
      new BfdSessionAction.PeerForgotten();
  private static final BfdSessionAction.Count HELD_UP =
      new BfdSessionAction.Count(BfdCounter.HELD_UP);
  private static final BfdSessionAction.Count LOST =
      new BfdSessionAction.Count(BfdCounter.PACKETS_LOST);

  private BfdStateMachine() {}

  /**
   * Handles an event: updates the session, and appends the resulting actions to {@code out}.
   *
   * @param atNanos when the event happened; for a packet, the kernel's receive time
   */
  public static void on(
      BfdSessionVariables session,
      BfdSessionInput event,
      long atNanos,
      long nowNanos,
      List<BfdSessionAction> out) {
    switch (event) {
      case BfdSessionInput.PacketReceived(BfdControlPacket packet) ->
          onPacket(session, packet, atNanos, nowNanos, out);
      case BfdSessionInput.TimerExpired _ -> onTimer(session, nowNanos, out);
      case BfdSessionInput.PacketsLost _ -> onPacketsLost(session, nowNanos, out);
      case BfdSessionInput.SettingsReplaced(BfdSettings settings) ->
          onSettingsReplaced(session, settings, nowNanos, out);
    }
  }

  // --- received packets --------------------------------------------------------------------------

  private static void onPacket(
      BfdSessionVariables session,
      BfdControlPacket packet,
      long at,
      long now,
      List<BfdSessionAction> out) {
    updatePeer(session.peer, packet);
    session.receivedAt = Math.max(session.receivedAt, at);
    session.stalledNanos = 0;
    session.detectionExtended = false;
    if (packet.fin() && session.polling) {
      onFinal(session);
    }
    if (session.state != BfdState.ADMIN_DOWN) {
      onPeerState(session, packet.state(), now, out);
      if (packet.poll()) {
        out.add(BfdSessionAction.Send.FINAL);
      }
    }
    restartDetection(session, session.receivedAt);
    scheduleSend(session, now);
  }

  /** Restarts the detection timer at the given time. */
  private static void restartDetection(BfdSessionVariables session, long from) {
    session.silentSince = from;
    session.detectAt = from + session.detectionNanos();
  }

  private static void updatePeer(BfdSessionVariables.Peer peer, BfdControlPacket packet) {
    peer.discriminator = packet.mine();
    peer.state = packet.state();
    peer.diagnostic = packet.diagnostic();
    peer.demand = packet.demand();
    peer.multiplier = packet.multiplier();
    peer.minTx = packet.minTxMicros() * BfdSessionVariables.NANOS_PER_MICRO;
    peer.minRx = packet.minRxMicros() * BfdSessionVariables.NANOS_PER_MICRO;
    peer.minEchoRx = packet.minEchoMicros() * BfdSessionVariables.NANOS_PER_MICRO;
  }

  private static void onPeerState(
      BfdSessionVariables session, BfdState remote, long now, List<BfdSessionAction> out) {
    BfdState local = session.state;
    switch (remote) {
      case ADMIN_DOWN -> {
        if (local != BfdState.DOWN) {
          goDown(session, BfdDiagnostic.PEER_SAID_DOWN, StateChangeCause.PEER_ADMIN_DOWN, now, out);
        }
      }
      case DOWN -> {
        if (local == BfdState.DOWN) {
          enter(session, BfdState.INIT, StateChangeCause.PACKET_RECEIVED, now, out);
        } else if (local == BfdState.UP) {
          goDown(session, BfdDiagnostic.PEER_SAID_DOWN, StateChangeCause.PEER_DOWN, now, out);
        }
      }
      case INIT -> {
        if (local != BfdState.UP) {
          goUp(session, now, out);
        }
      }
      case UP -> {
        if (local == BfdState.INIT) {
          goUp(session, now, out);
        }
      }
    }
  }

  private static void goUp(BfdSessionVariables session, long now, List<BfdSessionAction> out) {
    session.diagnostic = BfdDiagnostic.NONE;
    enter(session, BfdState.UP, StateChangeCause.PACKET_RECEIVED, now, out);
  }

  private static void goDown(
      BfdSessionVariables session,
      BfdDiagnostic diagnostic,
      StateChangeCause cause,
      long now,
      List<BfdSessionAction> out) {
    session.diagnostic = diagnostic;
    enter(session, BfdState.DOWN, cause, now, out);
  }

  private static void enter(
      BfdSessionVariables session,
      BfdState state,
      StateChangeCause cause,
      long now,
      List<BfdSessionAction> out) {
    BfdState from = session.state;
    session.state = state;
    updateIntervals(session);
    sendImmediately(session, now, out);
    out.add(new BfdSessionAction.StateChanged(from, state, cause));
  }

  // --- sending ----------------------------------------------------------------------------------

  /**
   * Recomputes the intervals and the multiplier that we advertise, and starts a Poll Sequence if
   * they change while Up.
   */
  private static void updateIntervals(BfdSessionVariables session) {
    long tx = session.desiredMinTx();
    long rx = session.requiredMinRx();
    int multiplier = session.settings.timing().multiplier();
    boolean changed =
        tx != session.advertisedTx
            || rx != session.advertisedRx
            || multiplier != session.advertisedMultiplier;
    session.advertisedTx = tx;
    session.advertisedRx = rx;
    session.advertisedMultiplier = multiplier;
    if (session.state != BfdState.UP) {
      session.polling = false;
      session.pollAgain = false;
      session.activeTx = tx;
      session.activeRx = rx;
    } else if (changed) {
      session.pollAgain = session.polling;
      session.polling = true;
      session.activeTx = Math.min(session.activeTx, tx);
      session.activeRx = Math.max(session.activeRx, rx);
    }
  }

  private static void onFinal(BfdSessionVariables session) {
    if (session.pollAgain) {
      // This Final may respond to the poll for the previous intervals, so keep polling.
      session.pollAgain = false;
      return;
    }
    session.polling = false;
    session.activeTx = session.advertisedTx;
    session.activeRx = session.advertisedRx;
  }

  /** Returns whether we must send periodic packets (6.8.7). */
  private static boolean sendsPeriodically(BfdSessionVariables session) {
    BfdSessionVariables.Peer peer = session.peer;
    boolean demanded =
        peer.demand
            && session.state == BfdState.UP
            && peer.state == BfdState.UP
            && !session.polling;
    return maySend(session) && peer.minRx != 0 && !demanded;
  }

  private static boolean maySend(BfdSessionVariables session) {
    return !session.settings.passive() || session.peer.discriminator != 0;
  }

  /** Sends a packet outside the periodic schedule, because our state or intervals have changed. */
  private static void sendImmediately(
      BfdSessionVariables session, long now, List<BfdSessionAction> out) {
    if (maySend(session)) {
      send(session, now, out);
      session.sendAt =
          sendsPeriodically(session)
              ? now + session.jittered(session.txInterval())
              : BfdSessionVariables.NO_DEADLINE;
    }
  }

  private static void send(BfdSessionVariables session, long now, List<BfdSessionAction> out) {
    out.add(session.polling ? BfdSessionAction.Send.POLL : BfdSessionAction.Send.PLAIN);
    session.sentAt = now;
    session.scheduledInterval = session.txInterval();
  }

  /**
   * Schedules the next periodic packet, and reschedules it if the transmit interval has changed.
   */
  private static void scheduleSend(BfdSessionVariables session, long now) {
    if (!sendsPeriodically(session)) {
      session.sendAt = BfdSessionVariables.NO_DEADLINE;
    } else if (session.sendAt == BfdSessionVariables.NO_DEADLINE
        || session.scheduledInterval != session.txInterval()) {
      session.scheduledInterval = session.txInterval();
      session.sendAt = Math.max(now, session.sentAt + session.jittered(session.scheduledInterval));
    }
  }

  // --- timers ------------------------------------------------------------------------------------

  private static void onTimer(BfdSessionVariables session, long now, List<BfdSessionAction> out) {
    long due = session.deadlineNanos();
    if (due > now) {
      return;
    }
    if (session.detectAt != BfdSessionVariables.NO_DEADLINE) {
      handleLocalStall(session, now - Math.max(due, session.receivedAt), now, out);
      if (session.detectAt <= now) {
        onDetectionTimeout(session, now, out);
      }
    }
    if (session.sendAt <= now) {
      long last = session.sendAt;
      send(session, now, out);
      long interval = session.scheduledInterval;
      // Count from the planned time, so that a late timer causes no drift, but keep at least 75% of
      // the interval between two packets.
      session.sendAt = Math.max(last + session.jittered(interval), now + interval - interval / 4);
    }
  }

  /**
   * Restarts the detection timer if our own timer fired at least one receive interval late, and no
   * packet arrived in that time. The whole host may have been paused and have lost the peer's
   * packets, so the silence is not the peer's fault. The timer restarts from now, because it is
   * unknown how long before the missed deadline the stall began. If the stalls add up to the peer's
   * detection time, the peer has declared us down, and the session goes Down too.
   */
  private static void handleLocalStall(
      BfdSessionVariables session, long stallNanos, long now, List<BfdSessionAction> out) {
    if (stallNanos < session.rxInterval()) {
      return;
    }
    out.add(HELD_UP);
    session.stalledNanos += stallNanos;
    restartDetection(session, now);
    long peerDetectionNanos = session.settings.timing().multiplier() * session.txInterval();
    if (session.state.isInitOrUp()
        && sendsPeriodically(session)
        && session.stalledNanos >= peerDetectionNanos) {
      goDown(session, BfdDiagnostic.NONE, StateChangeCause.LOCAL_STALL, now, out);
    }
  }

  private static void onDetectionTimeout(
      BfdSessionVariables session, long now, List<BfdSessionAction> out) {
    if (session.state.isInitOrUp()) {
      // The peer may still receive our packets, so it is sent this Down, even in the passive role.
      goDown(session, BfdDiagnostic.TIMED_OUT, StateChangeCause.TIMED_OUT, now, out);
    }
    session.peer = new BfdSessionVariables.Peer();
    session.detectAt = BfdSessionVariables.NO_DEADLINE;
    out.add(FORGOTTEN);
    scheduleSend(session, now);
  }

  private static void onPacketsLost(
      BfdSessionVariables session, long now, List<BfdSessionAction> out) {
    if (!session.detectionExtended && session.detectAt <= now) {
      session.detectionExtended = true;
      restartDetection(session, now);
      out.add(LOST);
    }
  }

  // --- settings ---------------------------------------------------------------------------------

  private static void onSettingsReplaced(
      BfdSessionVariables session, BfdSettings settings, long now, List<BfdSessionAction> out) {
    BfdSettings before = session.settings;
    session.settings = settings;
    if (settings.adminDown() != (session.state == BfdState.ADMIN_DOWN)) {
      session.diagnostic = settings.adminDown() ? BfdDiagnostic.ADMIN_DOWN : BfdDiagnostic.NONE;
      enter(
          session,
          settings.adminDown() ? BfdState.ADMIN_DOWN : BfdState.DOWN,
          settings.adminDown() ? StateChangeCause.ADMIN_DOWN : StateChangeCause.ENABLED,
          now,
          out);
    } else if (!settings.timing().equals(before.timing())) {
      updateIntervals(session);
      sendImmediately(session, now, out);
      // This packet restarts the peer's timer, so earlier stalls no longer count against it.
      session.stalledNanos = 0;
    }
    if (session.detectAt != BfdSessionVariables.NO_DEADLINE) {
      restartDetection(session, session.silentSince);
    }
    scheduleSend(session, now);
  }
}
