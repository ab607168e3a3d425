package dev.sluice.report.log;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdDiagnostic;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.linux.Addresses;
import java.lang.System.Logger.Level;
import java.net.InetAddress;

/**
 * Supplies the log level and the message for BFD events: what happened, why, and the fix if there
 * is one. {@link JournalLogFormatter} calls it, and the status reuses the public methods to explain
 * why a session is down.
 */
public final class BfdLogText {
  private BfdLogText() {}

  static Level level(BfdEvent event) {
    return switch (event) {
      case BfdEvent.Up _,
          BfdEvent.PeerAdminDown _,
          BfdEvent.AdminDown _,
          BfdEvent.CallerLeft _,
          BfdEvent.PortFree _ ->
          Level.INFO;
      case BfdEvent.TimedOut _,
          BfdEvent.PeerSaidDown _,
          BfdEvent.StoodStill _,
          BfdEvent.AuthenticationFailed _,
          BfdEvent.PacketRejected _,
          BfdEvent.PortHeld _,
          BfdEvent.SessionWaits _,
          BfdEvent.Warning _ ->
          Level.WARNING;
    };
  }

  static String sentence(BfdEvent event) {
    return switch (event) {
      case BfdEvent.Up(BfdEvent.Party party) ->
          session(party) + " is up with " + Addresses.text(party.peer());
      case BfdEvent.Down down -> session(down.party()) + " is down: " + downReason(down);
      case BfdEvent.CallerLeft(BfdEvent.Party party) ->
          session(party) + " has ended: " + Addresses.text(party.peer()) + " went silent";
      case BfdEvent.AuthenticationFailed(BfdEvent.Party party, BfdCounter reason) ->
          session(party)
              + ": packets from "
              + Addresses.text(party.peer())
              + " are dropped: "
              + reason.meaning();
      case BfdEvent.PacketRejected e ->
          (e.party() == null ? "BFD" : session(e.party()))
              + ": packets from "
              + Addresses.text(e.sender())
              + " are dropped: "
              + e.reason().meaning()
              + remedy(e.reason());
      case BfdEvent.PortHeld(int port, String holder) ->
          portInUseMessage(port, holder)
              + ", so no BFD session can run here; VRRP and checks continue without BFD; stop"
              + " that program, or remove bfd_instance and fast_failover from the configuration";
      case BfdEvent.PortFree(int port) -> "UDP port " + port + " is free: BFD sessions run";
      case BfdEvent.SessionWaits(BfdEvent.Party party, String reason) ->
          session(party) + " cannot run: " + reason + "; it is retried every second";
      case BfdEvent.Warning(String text) -> "BFD: " + text;
    };
  }

  private static String session(BfdEvent.Party party) {
    return "BFD session " + party.name();
  }

  private static String remedy(BfdCounter reason) {
    return switch (reason) {
      case TTL -> "; send with 'hoplimit 255' there, or allow them with max_hops here";
      case INTERFACE ->
          "; if that route is intended, give the session auth_type, or add the neighbour's subnet there";
      default -> "";
    };
  }

  /**
   * Returns a message that names the program that has bound a UDP port.
   *
   * @param holder the program, or an empty string if it is not known
   */
  public static String portInUseMessage(int port, String holder) {
    return (holder.isEmpty() ? "another program" : holder) + " has UDP port " + port;
  }

  /** Explains a session that is down because the neighbor's packets arrive but are rejected. */
  public static String dropped(InetAddress peer, BfdCounter reason) {
    return "packets from "
        + Addresses.text(peer)
        + " arrive but are dropped: "
        + reason.meaning()
        + remedy(reason);
  }

  /**
   * Explains a session that the neighbor has shut down administratively, as it does when its daemon
   * stops.
   */
  public static String takenDown(InetAddress peer) {
    return Addresses.text(peer) + " shut the session down administratively, which is not a failure";
  }

  /** Returns the reason why a session went down. */
  public static String downReason(BfdEvent.Down event) {
    String peer = Addresses.text(event.party().peer());
    return switch (event) {
      case BfdEvent.TimedOut e ->
          "no packet from " + peer + " for " + e.silence().toMillis() + " ms";
      case BfdEvent.PeerSaidDown e ->
          e.diagnostic() == BfdDiagnostic.TIMED_OUT
              ? peer + " no longer receives our packets"
              : e.diagnostic() == BfdDiagnostic.NONE
                  ? peer + " has restarted the session"
                  : peer + " says Down: " + e.diagnostic().description();
      case BfdEvent.PeerAdminDown _ -> takenDown(event.party().peer());
      case BfdEvent.AdminDown _ -> "it is administratively down here";
      case BfdEvent.StoodStill _ ->
          "this machine stalled for longer than the detection time of "
              + peer
              + "; if it happens again, give it more CPU time or raise min_tx";
    };
  }
}
