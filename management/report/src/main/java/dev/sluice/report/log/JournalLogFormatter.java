package dev.sluice.report.log;

import dev.sluice.api.problem.Problem;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.event.ServiceAndServerNames;
import dev.sluice.discovery.DiscoveryEvent;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import dev.sluice.linux.Wording;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PassiveCheck;
import dev.sluice.lvs.pool.PoolEvent;
import dev.sluice.sync.SyncEvent;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;

/**
 * Turns each {@link JournalEvent} into log messages with a level. Most events give one message,
 * internal events give none, and an event about several objects gives one for each. The daemon uses
 * the same messages for its log and for the events of the API. Events of BFD, connection sync,
 * announcements and floating IPs are delegated to the {@code …LogText} classes.
 */
public final class JournalLogFormatter {
  private JournalLogFormatter() {}

  /** A line of the log. */
  public record LogMessage(Level level, String text) {}

  public static List<LogMessage> of(JournalEvent event) {
    return switch (event) {
      case JournalEvent.Started e ->
          line(Level.INFO, "sluice " + e.version() + " runs, pid " + e.pid());
      case JournalEvent.ConfigurationAccepted e ->
          line(
              Level.INFO,
              "configuration generation "
                  + e.generation()
                  + " from "
                  + e.file()
                  + " is active"
                  + (e.changes().isEmpty() ? "" : ": " + e.changes()));
      case JournalEvent.ServicesChanged e ->
          line(
              Level.INFO,
              "generation "
                  + e.generation()
                  + " is active, changed by "
                  + e.by()
                  + ": "
                  + e.changes());
      case JournalEvent.BlocksChanged e ->
          line(Level.INFO, "blocks changed by " + e.by() + ": " + e.changes());
      case JournalEvent.ConfigurationRejected e ->
          line(
              Level.ERROR,
              e.file()
                  + " was refused, the running configuration stays: "
                  + e.reason()
                  + "; fix it and reload again");
      case JournalEvent.ConfigurationHalfway e ->
          line(
              Level.ERROR,
              e.file()
                  + " could only be applied in part: "
                  + e.reason()
                  + "; fix that and reload again");
      case JournalEvent.PlaneChanged e ->
          line(
              Level.INFO,
              "plane: "
                  + Wording.count(e.added(), "service added, ", "services added, ")
                  + e.changed()
                  + " changed, "
                  + e.removed()
                  + " removed");
      case JournalEvent.PlaneRepaired e -> line(Level.WARNING, "plane: " + e.text());
      case JournalEvent.Flood e ->
          line(
              e.over() ? Level.INFO : Level.WARNING,
              e.over()
                  ? "plane: the SYN flood to " + service(e.service(), e.names()) + " is over"
                  : "plane: SYN flood to "
                      + service(e.service(), e.names())
                      + ": SYNs are forwarded, but connections are only tracked once the client responds");
      case JournalEvent.SynProxy(var service, boolean on, long halfOpen, var names) ->
          line(
              on ? Level.WARNING : Level.INFO,
              "plane: the SYN proxy of "
                  + service(service, names)
                  + (on
                      ? " is on: " + halfOpen + " connections a second stay half open"
                      : " is off again: the SYN flood is over"));
      case JournalEvent.TableFull e ->
          line(e.over() ? Level.INFO : Level.WARNING, "plane: " + e.text());
      case JournalEvent.LocalPortsScarce e ->
          line(e.over() ? Level.INFO : Level.WARNING, "plane: " + e.text());
      case JournalEvent.PlaneFailed e -> line(Level.ERROR, "plane: " + e.reason());
      case JournalEvent.Stopping e -> line(Level.INFO, "stopping on " + e.signal());
      case JournalEvent.VrrpReloaded _, JournalEvent.VrrpStands _, JournalEvent.ServicesStand _ ->
          List.of();
      case JournalEvent.ScriptEnded e ->
          line(
              e.success() ? Level.DEBUG : Level.WARNING,
              e.object()
                  + ": "
                  + e.command()
                  + " ended after "
                  + e.took().toMillis()
                  + " ms: "
                  + e.evidence());
      case JournalEvent.NotifyFailed e -> line(Level.WARNING, e.text());
      case JournalEvent.MailSent e ->
          line(Level.DEBUG, "mail to " + e.recipients() + " sent: " + e.subject());
      case JournalEvent.Vrrp(VrrpEvent vrrp) -> vrrp(vrrp);
      case JournalEvent.Bfd(BfdEvent bfd) -> line(BfdLogText.level(bfd), BfdLogText.sentence(bfd));
      case JournalEvent.SiteDrained e ->
          line(
              Level.INFO,
              "site " + e.site() + " is drained, until 'sluice undrain site " + e.site() + "'");
      case JournalEvent.ChangeLost e ->
          line(
              Level.WARNING,
              e.loser()
                  + " has lost to "
                  + e.winner()
                  + ": the two were made at the same time on different directors, and the later one wins");
      case JournalEvent.SiteUndrained e ->
          line(Level.INFO, "site " + e.site() + " is no longer drained");
      case JournalEvent.Floating(var e) ->
          line(FloatingIpLogText.level(e), FloatingIpLogText.sentence(e));
      case JournalEvent.Announce(var e) ->
          line(AnnounceLogText.level(e), AnnounceLogText.sentence(e));
      case JournalEvent.Discovery(DiscoveryEvent.Failed e) ->
          line(Level.WARNING, "real_server " + e.source() + ": " + e.text());
      case JournalEvent.Discovery(DiscoveryEvent.Recovered e) ->
          line(Level.INFO, "real_server " + e.source() + " lists servers again");
      case JournalEvent.Sync(SyncEvent sync) ->
          line(SyncLogText.level(sync), SyncLogText.sentence(sync));
      case JournalEvent.CheckFailed e ->
          line(
              Level.INFO,
              service(e.service(), e.names())
                  + ": check of "
                  + real(e.real(), e.names())
                  + " failed"
                  + (e.failures() > 0
                      ? " (" + e.failures() + " of " + (e.retry() + 1) + "): "
                      : ": ")
                  + e.evidence());
      case JournalEvent.Pool(PoolEvent pool, var names) -> pool(pool, names);
      case JournalEvent.Passive e -> passive(e);
      case JournalEvent.RealPaused e ->
          line(
              Level.WARNING, server(e.service(), e.real(), e.names()) + " is paused: " + e.cause());
      case JournalEvent.RealResumed e ->
          line(
              Level.INFO,
              server(e.service(), e.real(), e.names()) + " is no longer paused: " + e.cause());
      case JournalEvent.Redispatched e ->
          line(
              Level.INFO,
              "%s: %d new connection%s redispatched to other servers"
                  .formatted(
                      server(e.service(), e.real(), e.names()),
                      e.connections(),
                      e.connections() == 1 ? "" : "s"));
      case JournalEvent.ProblemBegan(Problem p) -> problem(p, " began (");
      case JournalEvent.ProblemChanged(var _, Problem p) -> problem(p, " changed (now ");
      case JournalEvent.ProblemEnded(Problem p) ->
          line(
              Level.INFO,
              "problem "
                  + p.code()
                  + " ended"
                  + (p.subject().id().isEmpty()
                      ? ""
                      : ": " + ObjectNames.label(p.subject().name(), p.subject().id())));
      case JournalEvent.SignSeen e -> line(Level.WARNING, e.sign().sentence());
      case JournalEvent.SignGone e ->
          line(
              Level.INFO,
              e.sign().subject() + ": resolved: " + e.sign().kind().wireName().replace('_', ' '));
    };
  }

  private static List<LogMessage> problem(Problem p, String verb) {
    Level level =
        switch (p.severity()) {
          case CRITICAL -> Level.ERROR;
          case WARNING -> Level.WARNING;
          case NOTICE -> Level.INFO;
        };
    return line(
        level, "problem " + p.code() + verb + p.severity().wireName() + "): " + p.summary());
  }

  private static String server(
      VirtualServer.Key service, RealKey real, ServiceAndServerNames names) {
    return service(service, names) + ": real server " + real(real, names);
  }

  private static List<LogMessage> passive(JournalEvent.Passive event) {
    return switch (event.finding()) {
      case PassiveCheck.Finding.Silent e ->
          line(
              Level.WARNING,
              service(event.service(), event.names())
                  + ": real server "
                  + real(e.real(), event.names())
                  + " did not answer "
                  + e.unanswered()
                  + " clients while other servers did: no new connections for "
                  + e.ejectionNanos() / 1_000_000_000
                  + " s");
      case PassiveCheck.Finding.Trial e ->
          line(
              Level.INFO,
              service(event.service(), event.names())
                  + ": real server "
                  + real(e.real(), event.names())
                  + " gets new connections again, on trial");
    };
  }

  private static List<LogMessage> vrrp(VrrpEvent event) {
    return switch (event) {
      case VrrpEvent.StateChanged e ->
          line(
              e.to() == VrrpState.FAULT ? Level.WARNING : Level.INFO,
              e.instance()
                  + ": "
                  + e.from()
                  + " -> "
                  + e.to()
                  + " (priority "
                  + e.priority()
                  + "): "
                  + e.cause());
      case VrrpEvent.Resumed e ->
          line(
              Level.INFO,
              e.instance() + ": MASTER (priority " + e.priority() + "): it " + e.cause());
      case VrrpEvent.GroupResumed e ->
          line(Level.INFO, "group " + e.group() + ": MASTER as before");
      case VrrpEvent.GroupStateChanged e ->
          line(Level.INFO, "group " + e.group() + ": " + e.from() + " -> " + e.to());
      case VrrpEvent.InstanceStopped e ->
          line(Level.INFO, e.instance() + ": stopped, was " + e.from());
      case VrrpEvent.InstancesRenamed(Map<String, String> names) ->
          renamed(names, "", ": the same virtual router");
      case VrrpEvent.GroupsRenamed(Map<String, String> names) -> renamed(names, "group ", "");
      case VrrpEvent.GroupStopped e ->
          line(Level.INFO, "group " + e.group() + ": stopped, was " + e.from());
      case VrrpEvent.PriorityChanged e ->
          line(
              Level.INFO,
              e.instance() + ": priority " + e.from() + " -> " + e.to() + " (" + e.terms() + ")");
      case VrrpEvent.PacketRejected e ->
          line(
              Level.WARNING,
              (e.instance().isEmpty() ? "" : e.instance() + ": ")
                  + "advert from "
                  + Addresses.text(e.sender())
                  + (e.dropped() ? " dropped: " : " accepted, though it differs: ")
                  + e.text());
      case VrrpEvent.MasterSeen e ->
          line(
              Level.INFO,
              e.instance()
                  + ": master is "
                  + Addresses.text(e.master())
                  + " with priority "
                  + e.priority());
      case VrrpEvent.LowerPrioritySeen e ->
          line(
              Level.DEBUG, // this event comes with every advert; the conflict itself is logged once
              e.instance()
                  + ": "
                  + Addresses.text(e.sender())
                  + " also claims to be master with priority "
                  + e.priority()
                  + ", ours is "
                  + e.localPriority()
                  + ": it has to yield");
      case VrrpEvent.AddressAdded e ->
          line(
              Level.INFO,
              e.instance() + ": " + Addresses.text(e.address()) + " added to " + e.device());
      case VrrpEvent.AddressRemoved e ->
          line(
              Level.INFO,
              e.instance()
                  + ": "
                  + Addresses.text(e.address())
                  + " removed from "
                  + e.device()
                  + ": "
                  + e.cause());
      case VrrpEvent.AddressFailed e ->
          line(
              Level.ERROR,
              e.instance()
                  + ": "
                  + Addresses.text(e.address())
                  + " on "
                  + e.device()
                  + ": "
                  + e.text());
      case VrrpEvent.ObjectChanged e ->
          line(
              Level.INFO,
              subject(e.instance())
                  + e.object()
                  + (e.present() ? " added: " : " removed: ")
                  + e.cause());
      case VrrpEvent.ConflictWon e when e.takeover() ->
          line(
              Level.INFO,
              e.instance()
                  + ": "
                  + Addresses.text(e.loser())
                  + " was MASTER with priority "
                  + e.priority()
                  + " and yields to ours, "
                  + e.localPriority());
      case VrrpEvent.ConflictWon e ->
          line(
              Level.WARNING,
              e.instance()
                  + ": won a conflict with "
                  + Addresses.text(e.loser())
                  + " (priority "
                  + e.priority()
                  + ", ours "
                  + e.localPriority()
                  + "): gratuitous ARP is sent now, after 1 s and after 10 s");
      case VrrpEvent.ObjectFailed e ->
          line(Level.ERROR, subject(e.instance()) + e.object() + ": " + e.text());
      case VrrpEvent.Restored e ->
          line(
              Level.WARNING,
              subject(e.instance())
                  + e.object()
                  + " was removed by another program and has been restored"
                  + (e.count() > 1 ? " (" + e.count() + " times so far)" : ""));
      case VrrpEvent.ProgramChanged e ->
          line(
              e.up() ? Level.INFO : Level.WARNING,
              "program " + e.program() + (e.up() ? " is up: " : " is down: ") + e.evidence());
      case VrrpEvent.ScriptChanged e ->
          line(
              e.up() ? Level.INFO : Level.WARNING,
              "script " + e.script() + (e.up() ? " succeeds: " : " fails: ") + e.evidence());
      case VrrpEvent.Warning e ->
          line(Level.WARNING, (e.instance().isEmpty() ? "" : e.instance() + ": ") + e.text());
    };
  }

  private static String subject(String instance) {
    return instance.isEmpty() ? "" : instance + ": ";
  }

  private static List<LogMessage> pool(PoolEvent event, ServiceAndServerNames names) {
    return switch (event) {
      case PoolEvent.RealUp e ->
          line(
              Level.INFO,
              service(e.service(), names)
                  + ": real server "
                  + real(e.real(), names)
                  + " is up: "
                  + e.cause());
      case PoolEvent.RealDown e ->
          line(
              Level.WARNING,
              service(e.service(), names)
                  + ": real server "
                  + real(e.real(), names)
                  + " is down: "
                  + e.cause());
      case PoolEvent.WeightChanged e ->
          line(
              // An agent that reports its load changes the weight with every response, so such
              // changes are logged only at DEBUG.
              e.cause() != null && e.before() > 0 && e.after() > 0 ? Level.DEBUG : Level.INFO,
              service(e.service(), names)
                  + ": weight of "
                  + real(e.real(), names)
                  + " "
                  + e.before()
                  + " -> "
                  + e.after()
                  + (e.cause() == null ? "" : ": " + e.cause()));
      case PoolEvent.QuorumGained e ->
          line(
              Level.INFO,
              service(e.service(), names)
                  + ": quorum "
                  + (e.initial() ? "holds" : "regained")
                  + ": alive weight "
                  + e.weight()
                  + ", needed "
                  + e.threshold());
      case PoolEvent.QuorumLost e ->
          line(
              Level.WARNING,
              service(e.service(), names)
                  + ": quorum lost ("
                  + e.cause()
                  + "): alive weight "
                  + e.weight()
                  + ", needed "
                  + e.threshold());
      case PoolEvent.SorryServerIn e ->
          line(
              Level.WARNING,
              service(e.service(), names)
                  + ": the sorry server "
                  + e.sorry()
                  + " takes all traffic");
      case PoolEvent.BorrowingBegan e ->
          line(
              Level.WARNING,
              service(e.service(), names)
                  + ": the site has "
                  + e.localServers().text()
                  + ": it now also uses healthy servers of other sites");
      case PoolEvent.BorrowingEnded e ->
          line(
              Level.INFO,
              service(e.service(), names)
                  + ": the site has "
                  + e.localServers().text()
                  + ": only they get new clients");
      case PoolEvent.FailOpenBegan e ->
          line(
              Level.WARNING,
              service(e.service(), names)
                  + ": only "
                  + e.alive()
                  + " of "
                  + e.servers()
                  + " real servers are alive, fewer than "
                  + e.below()
                  + ": all of them get traffic");
      case PoolEvent.FailOpenEnded e ->
          line(
              Level.INFO,
              service(e.service(), names)
                  + ": "
                  + e.alive()
                  + " of "
                  + e.servers()
                  + " real servers are alive: only they get traffic");
      case PoolEvent.SorryServerOut e ->
          line(
              Level.INFO,
              service(e.service(), names)
                  + ": the sorry server "
                  + e.sorry()
                  + " no longer gets traffic");
    };
  }

  private static List<LogMessage> renamed(Map<String, String> names, String kind, String why) {
    return names.entrySet().stream()
        .map(n ->
            new LogMessage(
                Level.INFO, kind + n.getValue() + ": was renamed from " + n.getKey() + why))
        .toList();
  }

  private static List<LogMessage> line(Level level, String text) {
    return List.of(new LogMessage(level, text));
  }

  private static String service(VirtualServer.Key service, ServiceAndServerNames names) {
    return ObjectNames.label(names.service(), service);
  }

  private static String real(RealKey real, ServiceAndServerNames names) {
    return ObjectNames.label(names.real(), real);
  }
}
