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

/** Everything worth knowing about the daemon's life. */
public sealed interface JournalEvent {
  /** The names that its service and its server had when it happened. */
  default ServerNames names() {
    return ServerNames.NONE;
  }

  /** The daemon runs. */
  record Started(String version, long pid) implements JournalEvent {}

  /**
   * A configuration was read and is being made true.
   *
   * @param changes what is not as before, in a few words; empty: nothing was before
   */
  record ConfigurationAccepted(long generation, String file, int diagnostics, String changes)
      implements JournalEvent {}

  /**
   * Services were changed over the configuration file.
   *
   * @param by a user, a token's name
   * @param changes in a few words
   */
  record ServicesChanged(long generation, String by, String changes) implements JournalEvent {}

  /** The same for blocks of clients, which begin no generation. */
  record BlocksChanged(String by, String changes) implements JournalEvent {}

  /**
   * Of two changes that were made without knowledge of each other, one has replaced the other.
   *
   * @param subject a server, a service or a site; empty: several
   * @param loser in words, as is the winner
   */
  record ChangeLost(String subject, String loser, String winner) implements JournalEvent {}

  /** A configuration was refused; what ran before goes on. */
  record ConfigurationRejected(String file, String reason) implements JournalEvent {}

  /** A configuration was accepted, and the system would not do all that it asks for. */
  record ConfigurationHalfway(String file, String reason) implements JournalEvent {}

  /** Something about a VRRP instance. */
  record Vrrp(VrrpEvent event) implements JournalEvent {}

  /** Something about BFD. */
  record Bfd(BfdEvent event) implements JournalEvent {}

  /** Something about the other directors that know our connections. */
  record Sync(SyncEvent event) implements JournalEvent {}

  /** Something about announced addresses, or the routing daemon. */
  record Announce(AnnounceEvent event) implements JournalEvent {}

  /** Something about a floating address. */
  record Floating(FloatingEvent event) implements JournalEvent {}

  /** An operator has drained a site, here or on another director. */
  record SiteDrained(String site) implements JournalEvent {}

  /** That order has ended. */
  record SiteUndrained(String site) implements JournalEvent {}

  /** Something about a source of real servers. */
  record Discovery(DiscoveryEvent event) implements JournalEvent {}

  /** Something about a virtual service. */
  record Pool(PoolEvent event, ServerNames names) implements JournalEvent {}

  /**
   * A try of a check failed and decided nothing; logged with {@code log_all_failures}.
   *
   * @param failures in a row that are being retried; 0: the check is down already
   * @param retry how many are
   */
  record CheckFailed(
      VirtualServer.Key service,
      RealKey real,
      String evidence,
      int failures,
      int retry,
      ServerNames names)
      implements JournalEvent {}

  /** {@code passive_check} keeps new clients from a real server, or tries it again. */
  record Passive(VirtualServer.Key service, PassiveCheck.Finding finding, ServerNames names)
      implements JournalEvent {}

  /** {@code redispatch} keeps new clients from a server until its checks have a verdict. */
  record RealPaused(VirtualServer.Key service, RealKey real, String cause, ServerNames names)
      implements JournalEvent {}

  /** A paused server gets new clients again. */
  record RealResumed(VirtualServer.Key service, RealKey real, String cause, ServerNames names)
      implements JournalEvent {}

  /**
   * Connections whose handshake failed at this server went to others, since the last such event.
   */
  record Redispatched(VirtualServer.Key service, RealKey real, long connections, ServerNames names)
      implements JournalEvent {}

  /** A sign that clients are not served, or will not be; logged once while it lasts. */
  record SignSeen(Explanation sign) implements JournalEvent {}

  /** It is seen no longer. */
  record SignGone(Explanation sign) implements JournalEvent {}

  /** A problem has appeared. */
  record ProblemBegan(Problem problem) implements JournalEvent {}

  /** A problem has another severity than before. */
  record ProblemChanged(Severity from, Problem problem) implements JournalEvent {}

  /** The cause of a problem is gone. */
  record ProblemEnded(Problem problem) implements JournalEvent {}

  /** The plane's table changed. */
  record PlaneChanged(int added, int changed, int removed) implements JournalEvent {}

  /** The plane's ways to its servers differed from the kernel's, and were put right. */
  record PlaneRepaired(String text) implements JournalEvent {}

  /**
   * More connections begin to a service than the plane remembers before their clients answer.
   *
   * @param over no longer
   */
  record Flood(VirtualServer.Key service, boolean over, ServerNames names)
      implements JournalEvent {}

  /**
   * {@code syn_proxy auto} has switched a service's SYN proxy.
   *
   * @param halfOpen handshakes a second that were not completed, just before
   */
  record SynProxy(VirtualServer.Key service, boolean on, long halfOpen, ServerNames names)
      implements JournalEvent {}

  /**
   * The plane's connection table is full.
   *
   * @param over no longer
   */
  record TableFull(String text, boolean over) implements JournalEvent {}

  /**
   * A server with full NAT has few local ports left.
   *
   * @param over no longer
   */
  record LocalPortsScarce(String text, boolean over) implements JournalEvent {}

  /** The plane could not do what it was asked. */
  record PlaneFailed(String reason) implements JournalEvent {}

  /**
   * VRRP has taken over a changed configuration; sent to {@code notify_fifo}s that want all states.
   */
  record VrrpReloaded(VrrpSnapshot states) implements JournalEvent {}

  /**
   * How instances and groups stand, for somebody who has begun to read a pipe.
   *
   * @param pipe its path
   * @param missing whether only states are sent that the pipe had no line for yet
   */
  record VrrpStands(String pipe, boolean missing, VrrpSnapshot states) implements JournalEvent {}

  /** The states of the services, for somebody who has begun to read a pipe. */
  record ServicesStand(String pipe, List<PoolStatus> states) implements JournalEvent {
    public ServicesStand {
      states = List.copyOf(states);
    }
  }

  /**
   * A notify, startup or shutdown script ended.
   *
   * @param object the subject of the line: "INSTANCE VI_1"
   * @param command with its arguments, separated by blanks
   * @param success exit status 0
   * @param evidence "exit status 1"
   */
  record ScriptEnded(String object, String command, boolean success, String evidence, Duration took)
      implements JournalEvent {}

  /** A notification could not be delivered; why, in a sentence. */
  record NotifyFailed(String text) implements JournalEvent {}

  /** A mail was handed to the mail server. */
  record MailSent(String subject, int recipients) implements JournalEvent {}

  /** The daemon was asked to stop. */
  record Stopping(String signal) implements JournalEvent {}
}
