package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdDiagnostic;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.ControlPacket;
import java.util.List;

/**
 * A BFD session as a function of (state, event, now): RFC 5880 6.8, asynchronous mode.
 *
 * <pre>
 * AdminDown  any packet ................................ AdminDown, the peer's intervals noted
 * AdminDown  settings let it go ........................ Down
 * Down       peer Down ................................. Init
 * Down       peer Init ................................. Up, polls
 * Down       peer Up or AdminDown ...................... Down
 * Down       silence of a detection time ............... Down, the peer is forgotten
 * Init       peer Init or Up ........................... Up, polls
 * Init       peer Down ................................. Init
 * Init       peer AdminDown ............................ Down
 * Up         peer Init or Up ........................... Up
 * Up         peer Down or AdminDown .................... Down, diagnostic 3
 * Init, Up   silence of a detection time ............... Down, diagnostic 1, the peer is forgotten
 * Init, Up   silence, but packets were lost ............ the same state, waits once more
 * Init, Up   we stood still ............................ the same state, silence counts from now
 * Init, Up   we stood still longer than the peer waits . Down, no diagnostic
 * any        settings hold it down ..................... AdminDown, diagnostic 7
 * any but AdminDown, the peer polls .................... answered at once
 * </pre>
 *
 * <p>A change of our intervals or state is sent at once. While Up it starts a poll; a longer
 * interval between our packets, and a shorter detection time, come into force with the peer's
 * answer, anything else at once (6.8.3). While not Up all comes into force at once. In the steady
 * state nothing allocates.
 */
public final class BfdMachine {
  private static final SessionAction.PeerForgotten FORGOTTEN = new SessionAction.PeerForgotten();
  private static final SessionAction.Count HELD_UP = new SessionAction.Count(BfdCounter.HELD_UP);
  private static final SessionAction.Count LOST = new SessionAction.Count(BfdCounter.PACKETS_LOST);

  private BfdMachine() {}

  /**
   * The answer to an event: the session is changed, and what is to be done added to {@code out}.
   *
   * @param atNanos when it happened: of a packet the kernel's receive time
   */
  public static void on(
      Session session, SessionEvent event, long atNanos, long nowNanos, List<SessionAction> out) {
    switch (event) {
      case SessionEvent.Heard(ControlPacket packet) ->
          hears(session, packet, atNanos, nowNanos, out);
      case SessionEvent.TimerExpired _ -> tick(session, nowNanos, out);
      case SessionEvent.PacketsLost _ -> doubt(session, nowNanos, out);
      case SessionEvent.SettingsReplaced(BfdSettings settings) ->
          resettled(session, settings, nowNanos, out);
    }
  }

  // --- the peer speaks --------------------------------------------------------------------------

  private static void hears(
      Session session, ControlPacket packet, long at, long now, List<SessionAction> out) {
    note(session.peer, packet);
    session.heardAt = Math.max(session.heardAt, at);
    session.stoodStill = 0;
    session.doubted = false;
    if (packet.fin() && session.polling) {
      answered(session);
    }
    if (session.state != BfdState.ADMIN_DOWN) {
      follow(session, packet.state(), now, out);
      if (packet.poll()) {
        out.add(SessionAction.Send.FINAL);
      }
    }
    listen(session, session.heardAt);
    pace(session, now);
  }

  /** The peer's silence counts from then on. */
  private static void listen(Session session, long from) {
    session.silentSince = from;
    session.detectAt = from + session.detectionNanos();
  }

  private static void note(Session.Peer peer, ControlPacket packet) {
    peer.discriminator = packet.mine();
    peer.state = packet.state();
    peer.diagnostic = packet.diagnostic();
    peer.demand = packet.demand();
    peer.multiplier = packet.multiplier();
    peer.minTx = packet.minTxMicros() * Session.MICRO;
    peer.minRx = packet.minRxMicros() * Session.MICRO;
    peer.minEchoRx = packet.minEchoMicros() * Session.MICRO;
  }

  private static void follow(Session session, BfdState theirs, long now, List<SessionAction> out) {
    BfdState ours = session.state;
    switch (theirs) {
      case ADMIN_DOWN -> {
        if (ours != BfdState.DOWN) {
          fall(session, BfdDiagnostic.PEER_SAID_DOWN, StateChangeCause.PEER_ADMIN_DOWN, now, out);
        }
      }
      case DOWN -> {
        if (ours == BfdState.DOWN) {
          enter(session, BfdState.INIT, StateChangeCause.PEER_HEARD, now, out);
        } else if (ours == BfdState.UP) {
          fall(session, BfdDiagnostic.PEER_SAID_DOWN, StateChangeCause.PEER_DOWN, now, out);
        }
      }
      case INIT -> {
        if (ours != BfdState.UP) {
          rise(session, now, out);
        }
      }
      case UP -> {
        if (ours == BfdState.INIT) {
          rise(session, now, out);
        }
      }
    }
  }

  private static void rise(Session session, long now, List<SessionAction> out) {
    session.diagnostic = BfdDiagnostic.NONE;
    enter(session, BfdState.UP, StateChangeCause.PEER_HEARD, now, out);
  }

  private static void fall(
      Session session,
      BfdDiagnostic diagnostic,
      StateChangeCause cause,
      long now,
      List<SessionAction> out) {
    session.diagnostic = diagnostic;
    enter(session, BfdState.DOWN, cause, now, out);
  }

  private static void enter(
      Session session, BfdState state, StateChangeCause cause, long now, List<SessionAction> out) {
    BfdState from = session.state;
    session.state = state;
    announce(session);
    say(session, now, out);
    out.add(new SessionAction.StateChanged(from, state, cause));
  }

  // --- what we send -----------------------------------------------------------------------------

  /** Our intervals may be others now. */
  private static void announce(Session session) {
    long tx = session.wantedTx();
    long rx = session.wantedRx();
    boolean changed = tx != session.advertisedTx || rx != session.advertisedRx;
    session.advertisedTx = tx;
    session.advertisedRx = rx;
    if (session.state != BfdState.UP) {
      session.polling = false;
      session.pollAgain = false;
      session.txInForce = tx;
      session.rxInForce = rx;
    } else if (changed) {
      session.pollAgain = session.polling;
      session.polling = true;
      session.txInForce = Math.min(session.txInForce, tx);
      session.rxInForce = Math.max(session.rxInForce, rx);
    }
  }

  private static void answered(Session session) {
    if (session.pollAgain) {
      // The answer may be to what we said before.
      session.pollAgain = false;
      return;
    }
    session.polling = false;
    session.txInForce = session.advertisedTx;
    session.rxInForce = session.advertisedRx;
  }

  /** Whether the peer wants to hear from us periodically (6.8.7). */
  private static boolean speaks(Session session) {
    Session.Peer peer = session.peer;
    boolean demanded =
        peer.demand
            && session.state == BfdState.UP
            && peer.state == BfdState.UP
            && !session.polling;
    return mayCall(session) && peer.minRx != 0 && !demanded;
  }

  private static boolean mayCall(Session session) {
    return !session.settings.passive() || session.peer.discriminator != 0;
  }

  /** Sends out of turn: what we tell has changed. */
  private static void say(Session session, long now, List<SessionAction> out) {
    if (mayCall(session)) {
      send(session, now, out);
      session.sendAt =
          speaks(session) ? now + session.jittered(session.txInterval()) : Session.NONE;
    }
  }

  private static void send(Session session, long now, List<SessionAction> out) {
    out.add(session.polling ? SessionAction.Send.POLL : SessionAction.Send.PLAIN);
    session.sentAt = now;
    session.pacedBy = session.txInterval();
  }

  /** The next packet comes by the interval that counts now, not by the one that counted before. */
  private static void pace(Session session, long now) {
    if (!speaks(session)) {
      session.sendAt = Session.NONE;
    } else if (session.sendAt == Session.NONE || session.pacedBy != session.txInterval()) {
      session.pacedBy = session.txInterval();
      session.sendAt = Math.max(now, session.sentAt + session.jittered(session.pacedBy));
    }
  }

  // --- time passes ------------------------------------------------------------------------------

  private static void tick(Session session, long now, List<SessionAction> out) {
    long due = session.deadlineNanos();
    if (due > now) {
      return;
    }
    if (session.detectAt != Session.NONE) {
      excuse(session, now - Math.max(due, session.heardAt), now, out);
      if (session.detectAt <= now) {
        silent(session, now, out);
      }
    }
    if (session.sendAt <= now) {
      long last = session.sendAt;
      send(session, now, out);
      long interval = session.pacedBy;
      // A timer that is a little late does not slow us down, nor do two packets follow at once.
      session.sendAt = Math.max(last + session.jittered(interval), now + interval - interval / 4);
    }
  }

  /**
   * Nobody looked for so long, and nothing came that was received meanwhile: perhaps the whole
   * machine stood still, and what the peer said is lost. That is not the peer's silence, which is
   * counted from now: nobody knows when before the missed deadline we began to stand still.
   */
  private static void excuse(Session session, long unwatched, long now, List<SessionAction> out) {
    if (unwatched < session.rxInterval()) {
      return;
    }
    out.add(HELD_UP);
    session.stoodStill += unwatched;
    listen(session, now);
    long patience = session.settings.pace().multiplier() * session.txInterval();
    if (session.state.hears() && speaks(session) && session.stoodStill >= patience) {
      fall(session, BfdDiagnostic.NONE, StateChangeCause.STOOD_STILL, now, out);
    }
  }

  private static void silent(Session session, long now, List<SessionAction> out) {
    if (session.state.hears()) {
      // The peer may still hear us, so it gets this packet; also in the passive role.
      fall(session, BfdDiagnostic.TIMED_OUT, StateChangeCause.TIMED_OUT, now, out);
    }
    session.peer = new Session.Peer();
    session.detectAt = Session.NONE;
    out.add(FORGOTTEN);
    pace(session, now);
  }

  private static void doubt(Session session, long now, List<SessionAction> out) {
    if (!session.doubted && session.detectAt <= now) {
      session.doubted = true;
      listen(session, now);
      out.add(LOST);
    }
  }

  // --- settings ---------------------------------------------------------------------------------

  private static void resettled(
      Session session, BfdSettings settings, long now, List<SessionAction> out) {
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
    } else if (!settings.pace().equals(before.pace())) {
      announce(session);
      say(session, now, out);
    }
    if (session.detectAt != Session.NONE) {
      listen(session, session.silentSince);
    }
    pace(session, now);
  }
}
