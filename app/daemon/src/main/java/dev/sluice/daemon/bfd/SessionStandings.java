package dev.sluice.daemon.bfd;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.bfd.BfdState;
import dev.sluice.daemon.bfd.BfdService.SessionListener;
import dev.sluice.linux.Addresses;
import dev.sluice.report.log.BfdLogText;
import dev.sluice.report.source.BfdSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The state of each {@code bfd_instance} as VRRP and the checkers get it. On the BFD thread. */
final class SessionStandings {
  /** Time that a living peer may take to come up again after a standstill of this machine. */
  private static final long RETURN_SECONDS = 5;

  /**
   * Interval at which a neighbour's dropped packets, and sessions that a neighbour holds down, are
   * checked again.
   */
  private static final long LOOK_SECONDS = 5;

  private final ScheduledExecutorService timers;
  private final SessionListener follower;
  private final Consumer<Consumer<BfdSnapshot>> driver;

  /** The state that the follower got last, by {@code bfd_instance}. */
  private final Map<String, Standing> reported = new HashMap<>();

  /** Whether {@link #look} is scheduled. */
  private boolean looksAgain;

  private enum Standing {
    UP(true),
    DOWN(false),
    /** It is down, and packets of the neighbour arrive and are dropped. */
    DROPPED(false),
    /** Another program has the port: the session does not count until it has been up once. */
    NOT_RUN(null),
    /** It was down when the peer's administrator took it down: it does not count either. */
    HELD_DOWN(null),
    /**
     * As {@link #HELD_DOWN}, but at the last check the peer sent packets again: it has until the
     * next check to come up.
     */
    RETURNING(null);

    private final @Nullable Boolean up;

    Standing(@Nullable Boolean up) {
      this.up = up;
    }

    static boolean down(@Nullable Standing standing) {
      return standing == DOWN || standing == DROPPED;
    }
  }

  /**
   * Knows no session yet.
   *
   * @param driver hands the state of all sessions to a consumer, on the BFD thread
   */
  SessionStandings(
      ScheduledExecutorService timers,
      SessionListener follower,
      Consumer<Consumer<BfdSnapshot>> driver) {
    this.timers = timers;
    this.follower = follower;
    this.driver = driver;
  }

  /** Reports the sessions that a configuration has added or removed. */
  void configured(Set<String> names, BfdSnapshot states) {
    reported.keySet().stream()
        .filter(name -> !names.contains(name))
        .forEach(name -> follower.session(name, null, "it is no longer configured"));
    reported.keySet().retainAll(names);
    states.sessions().stream()
        .filter(session -> names.contains(session.party().name()))
        .forEach(session -> introduce(states, session));
  }

  /** Follows an event of the driver. */
  void heard(BfdEvent event) {
    switch (event) {
      case BfdEvent.Up(BfdEvent.Party party) ->
          changed(party, Standing.UP, "up with " + Addresses.text(party.peer()));
      case BfdEvent.TimedOut e -> changed(e.party(), Standing.DOWN, BfdLogText.why(e));
      case BfdEvent.PeerSaidDown e -> changed(e.party(), Standing.DOWN, BfdLogText.why(e));
      case BfdEvent.StoodStill e -> lostUnlessBack(e);
      case BfdEvent.SessionWaits(BfdEvent.Party party, String reason) -> {
        if (Standing.down(reported.get(party.name()))) {
          tell(party.name(), reported.getOrDefault(party.name(), Standing.DOWN), reason);
        }
      }
      case BfdEvent.PortHeld(int port, String holder) -> notRun(BfdLogText.held(port, holder));
      case BfdEvent.PortFree _ -> notRun("not up yet");
      case BfdEvent.AuthenticationFailed(BfdEvent.Party party, BfdCounter reason) ->
          droppedIfDown(party, reason);
      case BfdEvent.PacketRejected e -> droppedIfDown(e.party(), e.reason());
      case BfdEvent.PeerAdminDown e -> {
        if (Standing.down(reported.get(e.party().name()))) {
          heldDown(e.party().name(), BfdLogText.why(e));
        }
      }
      case BfdEvent.AdminDown _, BfdEvent.CallerLeft _, BfdEvent.Warning _ -> {}
    }
  }

  /** Reports a session that is new, or has a new name. */
  private void introduce(BfdSnapshot states, BfdSnapshot.Session session) {
    String name = session.party().name();
    if (session.party().caller() || reported.containsKey(name)) {
      return;
    }
    String peer = Addresses.text(session.party().peer());
    int port = BfdSource.port(session);
    if (session.state() == BfdState.UP) {
      tell(name, Standing.UP, "up with " + peer);
    } else if (states.heldPorts().containsKey(port)) {
      tell(
          name, Standing.NOT_RUN, BfdLogText.held(port, states.heldPorts().getOrDefault(port, "")));
    } else if (session.dropping() != null) {
      dropped(session.party(), session.dropping());
    } else if (session.peerState() == BfdState.ADMIN_DOWN) {
      heldDown(name, BfdLogText.takenDown(session.party().peer()));
    } else {
      tell(
          name,
          Standing.DOWN,
          session.waitsFor().isEmpty() ? "not up yet with " + peer : session.waitsFor());
    }
  }

  private void tell(String name, Standing standing, String evidence) {
    reported.put(name, standing);
    follower.session(name, standing.up, evidence);
  }

  private void changed(BfdEvent.Party party, Standing standing, String evidence) {
    // Only VRRP uses a session of fast_failover; a new bfd_instance is introduced soon.
    if (reported.containsKey(party.name())) {
      tell(party.name(), standing, evidence);
    }
  }

  private void droppedIfDown(BfdEvent.@Nullable Party party, BfdCounter reason) {
    if (party != null && Standing.down(reported.get(party.name()))) {
      dropped(party, reason);
    }
  }

  private void dropped(BfdEvent.Party party, BfdCounter reason) {
    tell(party.name(), Standing.DROPPED, BfdLogText.dropped(party.peer(), reason));
    lookAgain();
  }

  private void heldDown(String name, String evidence) {
    tell(name, Standing.HELD_DOWN, evidence);
    lookAgain();
  }

  private void lookAgain() {
    if (!looksAgain) {
      looksAgain = true;
      var _ = timers.schedule(() -> driver.accept(this::look), LOOK_SECONDS, TimeUnit.SECONDS);
    }
  }

  private void look(BfdSnapshot states) {
    looksAgain = false;
    for (BfdSnapshot.Session session : states.sessions()) {
      Standing standing = reported.get(session.party().name());
      if (standing == Standing.DROPPED) {
        stillDropped(session);
      } else if (standing == Standing.HELD_DOWN || standing == Standing.RETURNING) {
        stillHeld(session, standing);
      }
    }
  }

  /**
   * Checks whether packets are still dropped: the driver reports each reason once, and neither the
   * end of the packets nor their return.
   */
  private void stillDropped(BfdSnapshot.Session session) {
    BfdEvent.Party party = session.party();
    BfdCounter reason = session.dropping();
    String evidence =
        !session.waitsFor().isEmpty()
            ? session.waitsFor()
            : reason == null
                ? "no packets from " + Addresses.text(party.peer())
                : BfdLogText.dropped(party.peer(), reason);
    tell(party.name(), Standing.DROPPED, evidence);
    lookAgain();
  }

  /**
   * Checks a session that was held down: the driver does not report that it may come up again and
   * does not.
   */
  private void stillHeld(BfdSnapshot.Session session, Standing before) {
    String name = session.party().name();
    boolean speaks = session.state() == BfdState.INIT;
    if (speaks && before == Standing.RETURNING) {
      String peer = Addresses.text(session.party().peer());
      tell(name, Standing.DOWN, peer + " sends packets, but does not receive ours");
    } else {
      reported.put(name, speaks ? Standing.RETURNING : Standing.HELD_DOWN);
      lookAgain();
    }
  }

  private void notRun(String evidence) {
    reported.forEach((name, standing) -> {
      if (standing == Standing.NOT_RUN) {
        follower.session(name, standing.up, evidence);
      }
    });
  }

  /**
   * Reports a session as failed unless it comes up again soon after a standstill of this machine: a
   * living peer does.
   */
  private void lostUnlessBack(BfdEvent.StoodStill event) {
    var _ =
        timers.schedule(
            () -> driver.accept(states -> lost(event, states)), RETURN_SECONDS, TimeUnit.SECONDS);
  }

  private void lost(BfdEvent.StoodStill event, BfdSnapshot states) {
    String name = event.party().name();
    boolean down =
        states.sessions().stream()
            .anyMatch(s -> s.party().name().equals(name) && s.state() != BfdState.UP);
    if (down && reported.get(name) == Standing.UP) {
      tell(name, Standing.DOWN, BfdLogText.why(event));
    }
  }
}
