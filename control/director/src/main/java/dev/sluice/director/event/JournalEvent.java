package dev.sluice.director.event;

import dev.sluice.announce.AnnounceEvent;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.Severity;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.discovery.DiscoveryEvent;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PassiveCheck;
import dev.sluice.lvs.pool.PoolEvent;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.sync.SyncEvent;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpSnapshot;
import java.time.Duration;
import java.util.List;

/**
 * An entry in the daemon's journal, its history of notable events. The director and the daemon
 * append events, and the log, the API's event list and the notify hooks read them.
 *
 * <p>The name of each record becomes the event's type in the API, such as {@code plane_failed}, and
 * must not change. Records such as {@link Vrrp} only wrap the event type of a driver.
 */
public sealed interface JournalEvent {
  /**
   * Returns the configured names that the affected service and server had at the time of the event.
   */
  default ServiceAndServerNames names() {
    return ServiceAndServerNames.NONE;
  }

  /** The daemon has started. */
  record Started(String version, long pid) implements JournalEvent {}

  /**
   * A configuration was read and is being applied.
   *
   * @param diagnostics the number of diagnostics that reading the file produced
   * @param changes a short summary of the differences, or an empty string for the first
   *     configuration
   */
  record ConfigurationAccepted(long generation, String file, int diagnostics, String changes)
      implements JournalEvent {}

  /**
   * A command has changed services through runtime overrides.
   *
   * @param by the user, or the name of the API token
   * @param changes a short summary of the changes
   */
  record ServicesChanged(long generation, String by, String changes) implements JournalEvent {}

  /**
   * A command has blocked or unblocked clients. Unlike a change of services, this does not
   * increment the generation, the counter of accepted configurations and overrides.
   */
  record BlocksChanged(String by, String changes) implements JournalEvent {}

  /**
   * Two directors made conflicting changes concurrently, and one change has replaced the other.
   *
   * @param subject the affected server, service or site, or an empty string if there are several
   * @param loser a description of the replaced change
   * @param winner a description of the change that applies
   */
  record ChangeLost(String subject, String loser, String winner) implements JournalEvent {}

  /** A configuration was rejected, and the previous one stays active. */
  record ConfigurationRejected(String file, String reason) implements JournalEvent {}

  /** A configuration was accepted, but could be applied only in part ("halfway"). */
  record ConfigurationHalfway(String file, String reason) implements JournalEvent {}

  /** An event of a VRRP instance. */
  record Vrrp(VrrpEvent event) implements JournalEvent {}

  /** An event of BFD. */
  record Bfd(BfdEvent event) implements JournalEvent {}

  /** An event of connection sync with the other directors. */
  record Sync(SyncEvent event) implements JournalEvent {}

  /** An event of an announced address or of the routing daemon. */
  record Announce(AnnounceEvent event) implements JournalEvent {}

  /** An event of a floating address. */
  record Floating(FloatingIpEvent event) implements JournalEvent {}

  /** An operator has drained a site, with a command on this or another director. */
  record SiteDrained(String site) implements JournalEvent {}

  /** The drain of a site has ended. */
  record SiteUndrained(String site) implements JournalEvent {}

  /** An event of a source that discovers real servers. */
  record Discovery(DiscoveryEvent event) implements JournalEvent {}

  /** An event of a virtual service or one of its servers. */
  record Pool(PoolEvent event, ServiceAndServerNames names) implements JournalEvent {}

  /**
   * One attempt of a health check failed without changing the server's state. It is logged with
   * {@code log_all_failures}.
   *
   * @param failures the number of consecutive failures so far, or 0 if the check is already down
   * @param retry the number of failures that are retried
   */
  record CheckFailed(
      VirtualServer.Key service,
      RealKey real,
      String evidence,
      int failures,
      int retry,
      ServiceAndServerNames names)
      implements JournalEvent {}

  /**
   * The passive health check ({@code passive_check}) has stopped sending new clients to a real
   * server, or tries the server again.
   */
  record Passive(
      VirtualServer.Key service, PassiveCheck.Finding finding, ServiceAndServerNames names)
      implements JournalEvent {}

  /**
   * {@code redispatch} has stopped sending new clients to a server until the server's checks have a
   * result.
   */
  record RealPaused(
      VirtualServer.Key service, RealKey real, String cause, ServiceAndServerNames names)
      implements JournalEvent {}

  /** A paused server gets new clients again. */
  record RealResumed(
      VirtualServer.Key service, RealKey real, String cause, ServiceAndServerNames names)
      implements JournalEvent {}

  /**
   * Connections were moved to other servers because their handshake failed at this server.
   *
   * @param connections the number of connections since the previous event of this kind
   */
  record Redispatched(
      VirtualServer.Key service, RealKey real, long connections, ServiceAndServerNames names)
      implements JournalEvent {}

  /**
   * A symptom has appeared: an observation which suggests that clients are not served, or soon will
   * not be. It is logged once while it lasts. The event types call a symptom a "sign".
   */
  record SignSeen(SymptomExplanation sign) implements JournalEvent {}

  /** A symptom ("sign") has disappeared. */
  record SignGone(SymptomExplanation sign) implements JournalEvent {}

  /** A problem has appeared. */
  record ProblemBegan(Problem problem) implements JournalEvent {}

  /** The severity of a problem has changed. */
  record ProblemChanged(Severity from, Problem problem) implements JournalEvent {}

  /** The cause of a problem is gone. */
  record ProblemEnded(Problem problem) implements JournalEvent {}

  /**
   * The data plane's table has changed.
   *
   * @param added the number of services that were added
   * @param changed the number of services that were changed
   * @param removed the number of services that were removed
   */
  record PlaneChanged(int added, int changed, int removed) implements JournalEvent {}

  /**
   * A fault of the data plane was repaired. Either its next hops differed from the kernel's and
   * were corrected, or it is now attached to an interface to which attaching had failed.
   */
  record PlaneRepaired(String text) implements JournalEvent {}

  /**
   * A service receives more new connections than the data plane can track until their handshakes
   * complete, as in a SYN flood.
   *
   * @param over true if the flood has ended
   */
  record Flood(VirtualServer.Key service, boolean over, ServiceAndServerNames names)
      implements JournalEvent {}

  /**
   * {@code syn_proxy auto} has turned a service's SYN proxy on or off.
   *
   * @param halfOpen the number of incomplete handshakes per second just before the change
   */
  record SynProxy(VirtualServer.Key service, boolean on, long halfOpen, ServiceAndServerNames names)
      implements JournalEvent {}

  /**
   * The data plane's connection table is full.
   *
   * @param over true if the table is no longer full
   */
  record TableFull(String text, boolean over) implements JournalEvent {}

  /**
   * Few local ports are left for connections to a server with full NAT.
   *
   * @param over true if the shortage has ended
   */
  record LocalPortsScarce(String text, boolean over) implements JournalEvent {}

  /** An operation of the data plane has failed. */
  record PlaneFailed(String reason) implements JournalEvent {}

  /**
   * VRRP has applied a changed configuration. The event is sent to each {@code notify_fifo} that
   * wants all states after a reload.
   */
  record VrrpReloaded(VrrpSnapshot states) implements JournalEvent {}

  /**
   * The current states of the VRRP instances and groups, for a process that has just begun to read
   * a notify pipe.
   *
   * @param pipe the path of the pipe
   * @param missing whether to send only the states for which the pipe has had no line yet
   */
  record VrrpStands(String pipe, boolean missing, VrrpSnapshot states) implements JournalEvent {}

  /**
   * The current states of the services, for a process that has just begun to read a notify pipe.
   */
  record ServicesStand(String pipe, List<PoolStatus> states) implements JournalEvent {
    public ServicesStand {
      states = List.copyOf(states);
    }
  }

  /**
   * A notify, startup or shutdown script has ended.
   *
   * @param object what the script ran for, such as "INSTANCE VI_1"
   * @param command the command and its arguments, separated by spaces
   * @param success whether the exit status was 0
   * @param evidence how the script ended, such as "exit status 1"
   */
  record ScriptEnded(String object, String command, boolean success, String evidence, Duration took)
      implements JournalEvent {}

  /** A notification could not be delivered. The text gives the reason as a sentence. */
  record NotifyFailed(String text) implements JournalEvent {}

  /** A mail was handed to the mail server. */
  record MailSent(String subject, int recipients) implements JournalEvent {}

  /** The daemon was asked to stop. */
  record Stopping(String signal) implements JournalEvent {}
}
