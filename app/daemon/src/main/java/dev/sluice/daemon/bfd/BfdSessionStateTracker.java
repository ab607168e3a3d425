package dev.sluice.daemon.bfd;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.bfd.BfdState;
import dev.sluice.daemon.bfd.BfdService.SessionListener;
import dev.sluice.linux.Addresses;
import dev.sluice.report.log.BfdLogText;
import dev.sluice.report.source.BfdStateSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Derives from the BFD driver's events whether each {@code bfd_instance} counts as up, counts as
 * down or is ignored, and reports that to the listener that feeds VRRP and the health checks.
 *
 * <p>The reported state can differ from the protocol's state, because only a fault of the path
 * should cause a failover. {@link ReportedState} lists the states. The transitions are:
 *
 * <ul>
 *   <li>A session becomes {@code UP} when it comes up, and {@code DOWN} when it times out or the
 *       peer signals Down.
 *   <li>A session that is down becomes {@code PACKETS_DROPPED} when the driver rejects the peer's
 *       packets, and {@code PEER_ADMIN_DOWN} when the peer's administrator disables the session. A
 *       session that is up stays {@code UP} when it is disabled.
 *   <li>{@code PEER_ADMIN_DOWN} becomes {@code RECOVERING} when the peer sends packets again, and
 *       then {@code DOWN} if the handshake is still incomplete at the next poll.
 *   <li>A new session starts as {@code PORT_UNAVAILABLE} if another program has bound the BFD port.
 *   <li>If the peer gave up because this host stalled, the session stays {@code UP} for a grace
 *       period in which it can come up again.
 * </ul>
 *
 * <p>{@link BfdService} owns the tracker. All methods run on the BFD thread: the timers only
 * request a snapshot, which the driver delivers on that thread.
 */
final class BfdSessionStateTracker {
  /** How long a live peer may take to bring a session up again after this host has stalled. */
  private static final long STALL_GRACE_SECONDS = 5;

  /**
   * The interval at which sessions with dropped packets, and sessions that the peer has disabled,
   * are checked again.
   */
  private static final long POLL_INTERVAL_SECONDS = 5;

  private final ScheduledExecutorService timers;
  private final SessionListener listener;
  private final Consumer<Consumer<BfdSnapshot>> snapshotRequester;

  /** The state that was last reported to the listener, by the name of the {@code bfd_instance}. */
  private final Map<String, ReportedState> reported = new HashMap<>();

  /** Whether a call of {@link #poll} is scheduled. */
  private boolean pollScheduled;

  /**
   * The state of a session for the listener. The field {@code up} is null in the states in which
   * the session is ignored.
   */
  private enum ReportedState {
    UP(true),
    DOWN(false),
    /**
     * The session is down, and the neighbor's packets arrive but are dropped, for example because
     * their authentication fails.
     */
    PACKETS_DROPPED(false),
    /** Another program has bound the BFD port. The session is ignored until it has been up once. */
    PORT_UNAVAILABLE(null),
    /** The session was already down when the peer's administrator disabled it, so it is ignored. */
    PEER_ADMIN_DOWN(null),
    /**
     * Like {@link #PEER_ADMIN_DOWN}, but the last poll found the peer sending packets again. The
     * session has until the next poll to come up.
     */
    RECOVERING(null);

    private final @Nullable Boolean up;

    ReportedState(@Nullable Boolean up) {
      this.up = up;
    }

    static boolean isDown(@Nullable ReportedState state) {
      return state == DOWN || state == PACKETS_DROPPED;
    }
  }

  /**
   * Creates a tracker without sessions.
   *
   * @param snapshotRequester passes a snapshot of all sessions to the given consumer, on the BFD
   *     thread
   */
  BfdSessionStateTracker(
      ScheduledExecutorService timers,
      SessionListener listener,
      Consumer<Consumer<BfdSnapshot>> snapshotRequester) {
    this.timers = timers;
    this.listener = listener;
    this.snapshotRequester = snapshotRequester;
  }

  /** Reports the sessions that a new configuration has added or removed. */
  void onConfigured(Set<String> names, BfdSnapshot snapshot) {
    reported.keySet().stream()
        .filter(name -> !names.contains(name))
        .forEach(name -> listener.onSessionState(name, null, "it is no longer configured"));
    reported.keySet().retainAll(names);
    snapshot.sessions().stream()
        .filter(session -> names.contains(session.party().name()))
        .forEach(session -> reportInitialState(snapshot, session));
  }

  /** Updates the state of the sessions that an event of the driver concerns. */
  void onEvent(BfdEvent event) {
    switch (event) {
      case BfdEvent.Up(BfdEvent.Party party) ->
          reportIfKnown(party, ReportedState.UP, "up with " + Addresses.text(party.peer()));
      case BfdEvent.TimedOut e ->
          reportIfKnown(e.party(), ReportedState.DOWN, BfdLogText.downReason(e));
      case BfdEvent.PeerSaidDown e ->
          reportIfKnown(e.party(), ReportedState.DOWN, BfdLogText.downReason(e));
      // The peer gave up on the session because this host stalled.
      case BfdEvent.StoodStill e -> scheduleStallCheck(e);
      case BfdEvent.SessionWaits(BfdEvent.Party party, String reason) -> {
        if (ReportedState.isDown(reported.get(party.name()))) {
          report(party.name(), reported.getOrDefault(party.name(), ReportedState.DOWN), reason);
        }
      }
      case BfdEvent.PortHeld(int port, String holder) ->
          reportSessionsWithoutPort(BfdLogText.portInUseMessage(port, holder));
      case BfdEvent.PortFree _ -> reportSessionsWithoutPort("not up yet");
      case BfdEvent.AuthenticationFailed(BfdEvent.Party party, BfdCounter reason) ->
          reportDropsIfDown(party, reason);
      case BfdEvent.PacketRejected e -> reportDropsIfDown(e.party(), e.reason());
      case BfdEvent.PeerAdminDown e -> {
        if (ReportedState.isDown(reported.get(e.party().name()))) {
          reportPeerAdminDown(e.party().name(), BfdLogText.downReason(e));
        }
      }
      case BfdEvent.AdminDown _, BfdEvent.CallerLeft _, BfdEvent.Warning _ -> {}
    }
  }

  /** Reports the first state of a session that is new or has been renamed. */
  private void reportInitialState(BfdSnapshot snapshot, BfdSnapshot.Session session) {
    String name = session.party().name();
    if (session.party().caller() || reported.containsKey(name)) {
      return;
    }
    String peer = Addresses.text(session.party().peer());
    int port = BfdStateSource.port(session);
    if (session.state() == BfdState.UP) {
      report(name, ReportedState.UP, "up with " + peer);
    } else if (snapshot.heldPorts().containsKey(port)) {
      report(
          name,
          ReportedState.PORT_UNAVAILABLE,
          BfdLogText.portInUseMessage(port, snapshot.heldPorts().getOrDefault(port, "")));
    } else if (session.dropping() != null) {
      reportDrops(session.party(), session.dropping());
    } else if (session.peerState() == BfdState.ADMIN_DOWN) {
      reportPeerAdminDown(name, BfdLogText.takenDown(session.party().peer()));
    } else {
      report(
          name,
          ReportedState.DOWN,
          session.waitsFor().isEmpty() ? "not up yet with " + peer : session.waitsFor());
    }
  }

  private void report(String name, ReportedState state, String evidence) {
    reported.put(name, state);
    listener.onSessionState(name, state.up, evidence);
  }

  private void reportIfKnown(BfdEvent.Party party, ReportedState state, String evidence) {
    // An unknown session either belongs to fast_failover, which only VRRP uses, or is a new
    // bfd_instance, whose initial state will be reported shortly.
    if (reported.containsKey(party.name())) {
      report(party.name(), state, evidence);
    }
  }

  private void reportDropsIfDown(BfdEvent.@Nullable Party party, BfdCounter reason) {
    if (party != null && ReportedState.isDown(reported.get(party.name()))) {
      reportDrops(party, reason);
    }
  }

  private void reportDrops(BfdEvent.Party party, BfdCounter reason) {
    report(party.name(), ReportedState.PACKETS_DROPPED, BfdLogText.dropped(party.peer(), reason));
    schedulePoll();
  }

  private void reportPeerAdminDown(String name, String evidence) {
    report(name, ReportedState.PEER_ADMIN_DOWN, evidence);
    schedulePoll();
  }

  private void schedulePoll() {
    if (!pollScheduled) {
      pollScheduled = true;
      var _ =
          timers.schedule(
              () -> snapshotRequester.accept(this::poll), POLL_INTERVAL_SECONDS, TimeUnit.SECONDS);
    }
  }

  private void poll(BfdSnapshot snapshot) {
    pollScheduled = false;
    for (BfdSnapshot.Session session : snapshot.sessions()) {
      ReportedState state = reported.get(session.party().name());
      if (state == ReportedState.PACKETS_DROPPED) {
        recheckDrops(session);
      } else if (state == ReportedState.PEER_ADMIN_DOWN || state == ReportedState.RECOVERING) {
        recheckPeerAdminDown(session, state);
      }
    }
  }

  /**
   * Updates the reason why a session with dropped packets is down. This needs polling, because the
   * driver reports each reason only once, and has no event when the packets stop or start again.
   */
  private void recheckDrops(BfdSnapshot.Session session) {
    BfdEvent.Party party = session.party();
    BfdCounter reason = session.dropping();
    String evidence =
        !session.waitsFor().isEmpty()
            ? session.waitsFor()
            : reason == null
                ? "no packets from " + Addresses.text(party.peer())
                : BfdLogText.dropped(party.peer(), reason);
    report(party.name(), ReportedState.PACKETS_DROPPED, evidence);
    schedulePoll();
  }

  /**
   * Checks whether the peer has enabled a disabled session again. This needs polling, because the
   * driver has no event for a session that is allowed to come up but fails to.
   */
  private void recheckPeerAdminDown(BfdSnapshot.Session session, ReportedState previous) {
    String name = session.party().name();
    boolean peerIsSending = session.state() == BfdState.INIT;
    if (peerIsSending && previous == ReportedState.RECOVERING) {
      String peer = Addresses.text(session.party().peer());
      report(name, ReportedState.DOWN, peer + " sends packets, but does not receive ours");
    } else {
      reported.put(name, peerIsSending ? ReportedState.RECOVERING : ReportedState.PEER_ADMIN_DOWN);
      schedulePoll();
    }
  }

  private void reportSessionsWithoutPort(String evidence) {
    reported.forEach((name, state) -> {
      if (state == ReportedState.PORT_UNAVAILABLE) {
        listener.onSessionState(name, state.up, evidence);
      }
    });
  }

  /**
   * Schedules a check that reports the session as down unless it has come up again by then. The
   * session failed only because this host stalled, so a live peer restores it quickly.
   */
  private void scheduleStallCheck(BfdEvent.StoodStill event) {
    var _ =
        timers.schedule(
            () -> snapshotRequester.accept(snapshot -> reportIfStillDown(event, snapshot)),
            STALL_GRACE_SECONDS,
            TimeUnit.SECONDS);
  }

  private void reportIfStillDown(BfdEvent.StoodStill event, BfdSnapshot snapshot) {
    String name = event.party().name();
    boolean down =
        snapshot.sessions().stream()
            .anyMatch(s -> s.party().name().equals(name) && s.state() != BfdState.UP);
    if (down && reported.get(name) == ReportedState.UP) {
      report(name, ReportedState.DOWN, BfdLogText.downReason(event));
    }
  }
}
