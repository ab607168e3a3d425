package dev.sluice.report.log;

import dev.sluice.announce.AnnounceEvent;
import dev.sluice.announce.RouteClass;
import dev.sluice.api.event.Event;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.problem.Subject;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.FloatingEvent;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.discovery.DiscoveryEvent;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.pool.PassiveCheck;
import dev.sluice.lvs.pool.PoolEvent;
import dev.sluice.sync.SyncEvent;
import dev.sluice.vrrp.VrrpEvent;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The journal's events as programs read them. */
public final class EventRecord {
  private static final Map<Class<?>, String> WORDS = new ConcurrentHashMap<>();

  private static final String UP = "up";
  private static final String DOWN = "down";

  private EventRecord() {}

  /** The fields that not every event has; null: not this one. */
  private record About(
      @Nullable String subject,
      VirtualServer.@Nullable Key service,
      @Nullable Object before,
      @Nullable Object after,
      @Nullable String cause) {
    static final About DAEMON = new About(null, null, null, null, null);

    static About of(String subject) {
      return new About(subject, null, null, null, null);
    }

    static About of(String subject, String cause) {
      return new About(subject, null, null, null, cause);
    }

    static About ofService(VirtualServer.Key service) {
      return new About(null, service, null, null, null);
    }

    static About ofService(VirtualServer.Key service, String cause) {
      return new About(null, service, null, null, cause);
    }

    static About ofServer(String server, VirtualServer.Key service) {
      return new About(server, service, null, null, null);
    }

    /** Describes a subject that no longer exists, with the last state that it had. */
    static About ended(String subject, Object before) {
      return new About(subject, null, before, null, null);
    }

    static About change(
        String subject, @Nullable Object before, Object after, @Nullable String cause) {
      return new About(subject, null, before, after, cause);
    }
  }

  public static Event of(long id, Instant at, JournalEvent event, LogText.Sentence sentence) {
    About about = about(event);
    Problem problem = problem(event);
    Subject service =
        problem != null && problem.subject().kind() == Subject.Kind.SERVICE
            ? problem.subject()
            : null;
    return new Event(
        id,
        at.truncatedTo(ChronoUnit.MILLIS).toString(),
        type(event),
        sentence.level().name().toLowerCase(Locale.ROOT),
        sentence.text(),
        about.subject == null || about.subject.isEmpty() ? null : about.subject,
        service == null ? text(about.service) : service.id(),
        text(about.before),
        text(about.after),
        about.cause,
        service == null ? event.names().service() : service.name(),
        event.names().real(),
        problem == null ? null : problem.code());
  }

  private static @Nullable Problem problem(JournalEvent event) {
    return switch (event) {
      case JournalEvent.ProblemBegan e -> e.problem();
      case JournalEvent.ProblemChanged e -> e.problem();
      case JournalEvent.ProblemEnded e -> e.problem();
      default -> null;
    };
  }

  private static @Nullable String text(@Nullable Object value) {
    return value == null ? null : value.toString();
  }

  /** By the event's class: its name is part of the API. */
  private static String type(JournalEvent event) {
    return switch (event) {
      case JournalEvent.Vrrp(VrrpEvent e) -> "vrrp_" + word(e.getClass());
      case JournalEvent.Bfd(BfdEvent e) -> "bfd_" + word(e.getClass());
      case JournalEvent.Sync(SyncEvent e) -> "sync_" + word(e.getClass());
      case JournalEvent.Announce(AnnounceEvent e) -> "announce_" + word(e.getClass());
      case JournalEvent.Floating(FloatingEvent e) -> "floating_" + word(e.getClass());
      case JournalEvent.Discovery(DiscoveryEvent e) -> "discovery_" + word(e.getClass());
      case JournalEvent.Pool(PoolEvent e, var _) -> word(e.getClass());
      case JournalEvent.Passive e -> "passive_" + word(e.finding().getClass());
      default -> word(event.getClass());
    };
  }

  /** {@code StateChanged} as {@code state_changed}. */
  public static String word(Class<?> of) {
    return WORDS.computeIfAbsent(
        of, _ -> of.getSimpleName().replaceAll("(?<=.)(?=[A-Z])", "_").toLowerCase(Locale.ROOT));
  }

  private static About about(JournalEvent event) {
    return switch (event) {
      case JournalEvent.Vrrp(VrrpEvent e) -> about(e);
      case JournalEvent.Bfd(BfdEvent e) -> about(e);
      case JournalEvent.Sync(SyncEvent e) -> about(e);
      case JournalEvent.Announce(AnnounceEvent e) -> about(e);
      case JournalEvent.Floating(FloatingEvent.HolderChanged e) ->
          new About(Addresses.text(e.address()), null, e.from(), e.to(), null);
      case JournalEvent.Floating(FloatingEvent e) -> About.of(Addresses.text(e.address()));
      case JournalEvent.SiteDrained e -> About.of(e.site());
      case JournalEvent.ChangeLost e -> About.change(e.subject(), e.loser(), e.winner(), null);
      case JournalEvent.SiteUndrained e -> About.of(e.site());
      case JournalEvent.Discovery(DiscoveryEvent e) -> About.of(e.source());
      case JournalEvent.Pool(PoolEvent e, var _) -> about(e);
      case JournalEvent.CheckFailed e ->
          new About(e.real().toString(), e.service(), null, null, e.evidence());
      case JournalEvent.RealPaused e ->
          new About(e.real().toString(), e.service(), "up", "paused", e.cause());
      case JournalEvent.RealResumed e ->
          new About(e.real().toString(), e.service(), "paused", "up", e.cause());
      case JournalEvent.Redispatched e -> About.ofServer(e.real().toString(), e.service());
      case JournalEvent.Passive(var service, PassiveCheck.Finding finding, var _) ->
          About.ofServer(
              switch (finding) {
                case PassiveCheck.Finding.Silent e -> e.real().toString();
                case PassiveCheck.Finding.Trial e -> e.real().toString();
              },
              service);
      case JournalEvent.ProblemBegan(Problem p) ->
          About.change(p.subject().id(), null, p.severity().word(), p.summary());
      case JournalEvent.ProblemChanged(Severity from, Problem p) ->
          About.change(p.subject().id(), from.word(), p.severity().word(), p.summary());
      case JournalEvent.ProblemEnded(Problem p) ->
          About.ended(p.subject().id(), p.severity().word());
      case JournalEvent.SignSeen e -> About.of(e.sign().subject(), e.sign().fact());
      case JournalEvent.SignGone e -> About.of(e.sign().subject());
      case JournalEvent.Flood e -> About.ofService(e.service());
      case JournalEvent.SynProxy e ->
          new About(null, e.service(), e.on() ? "off" : "on", e.on() ? "on" : "off", null);
      case JournalEvent.ConfigurationAccepted e ->
          About.change(e.file(), null, e.generation(), e.changes());
      case JournalEvent.ServicesChanged e ->
          About.change(e.by(), null, e.generation(), e.changes());
      case JournalEvent.BlocksChanged e -> About.of(e.by(), e.changes());
      case JournalEvent.ConfigurationRejected e -> About.of(e.file(), e.reason());
      case JournalEvent.ConfigurationHalfway e -> About.of(e.file(), e.reason());
      case JournalEvent.ScriptEnded e -> About.of(e.object(), e.evidence());
      case JournalEvent.Started _,
          JournalEvent.PlaneChanged _,
          JournalEvent.PlaneRepaired _,
          JournalEvent.TableFull _,
          JournalEvent.LocalPortsScarce _,
          JournalEvent.PlaneFailed _,
          JournalEvent.VrrpReloaded _,
          JournalEvent.VrrpStands _,
          JournalEvent.ServicesStand _,
          JournalEvent.NotifyFailed _,
          JournalEvent.MailSent _,
          JournalEvent.Stopping _ ->
          About.DAEMON;
    };
  }

  private static About about(VrrpEvent event) {
    return switch (event) {
      case VrrpEvent.StateChanged e -> About.change(e.instance(), e.from(), e.to(), e.cause());
      case VrrpEvent.Resumed e -> About.change(e.instance(), null, "MASTER", e.cause());
      case VrrpEvent.GroupResumed e -> About.change(e.group(), null, "MASTER", null);
      case VrrpEvent.GroupStateChanged e -> About.change(e.group(), e.from(), e.to(), null);
      case VrrpEvent.InstanceStopped e -> About.ended(e.instance(), e.from());
      case VrrpEvent.GroupStopped e -> About.ended(e.group(), e.from());
      case VrrpEvent.InstancesRenamed _, VrrpEvent.GroupsRenamed _ -> About.DAEMON;
      case VrrpEvent.PriorityChanged e -> About.change(e.instance(), e.from(), e.to(), e.terms());
      case VrrpEvent.PacketRejected e -> About.of(e.instance(), e.text());
      case VrrpEvent.MasterSeen e ->
          About.change(e.instance(), null, Addresses.text(e.master()), null);
      case VrrpEvent.LowerPrioritySeen e -> About.of(e.instance());
      case VrrpEvent.ConflictWon e -> About.of(e.instance());
      case VrrpEvent.AddressAdded e ->
          About.change(e.instance(), null, Addresses.text(e.address()), null);
      case VrrpEvent.AddressRemoved e ->
          new About(e.instance(), null, Addresses.text(e.address()), null, e.cause());
      case VrrpEvent.AddressFailed e ->
          new About(e.instance(), null, Addresses.text(e.address()), null, e.text());
      case VrrpEvent.ObjectChanged e -> About.of(e.instance(), e.cause());
      case VrrpEvent.ObjectFailed e -> About.of(e.instance(), e.text());
      case VrrpEvent.Restored e -> About.of(e.instance());
      case VrrpEvent.ProgramChanged e ->
          About.change(e.program(), null, e.up() ? UP : DOWN, e.evidence());
      case VrrpEvent.ScriptChanged e ->
          About.change(e.script(), null, e.up() ? UP : DOWN, e.evidence());
      case VrrpEvent.Warning e -> About.of(e.instance());
    };
  }

  private static About about(BfdEvent event) {
    return switch (event) {
      case BfdEvent.Up e -> About.change(e.party().name(), null, UP, null);
      case BfdEvent.Down e -> About.change(e.party().name(), null, DOWN, BfdLogText.why(e));
      case BfdEvent.CallerLeft e -> About.of(e.party().name());
      case BfdEvent.AuthenticationFailed e -> About.of(e.party().name(), e.reason().meaning());
      case BfdEvent.PacketRejected e ->
          new About(
              e.party() == null ? null : e.party().name(),
              /* service= */ null,
              /* before= */ null,
              /* after= */ null,
              e.reason().meaning());
      case BfdEvent.SessionWaits e -> About.of(e.party().name(), e.reason());
      case BfdEvent.PortHeld _, BfdEvent.PortFree _, BfdEvent.Warning _ -> About.DAEMON;
    };
  }

  private static About about(SyncEvent event) {
    return switch (event) {
      case SyncEvent.InStep e -> About.of(Addresses.text(e.peer()));
      case SyncEvent.PeerLost e -> About.of(Addresses.text(e.peer()), e.reason());
      case SyncEvent.PeerRefused e -> About.of(Addresses.text(e.peer()), e.reason());
      case SyncEvent.TablesDiffer e -> About.of(Addresses.text(e.peer()));
      case SyncEvent.ServicesDiffer e -> About.of(Addresses.text(e.peer()));
      case SyncEvent.ServicesAgree e -> About.of(Addresses.text(e.peer()));
      case SyncEvent.TablesAgree e -> About.of(Addresses.text(e.peer()));
      case SyncEvent.Warning _ -> About.DAEMON;
    };
  }

  private static About about(AnnounceEvent event) {
    return switch (event) {
      case AnnounceEvent.Changed e ->
          About.change(
              Addresses.text(e.address()),
              RouteClass.word(e.from()),
              RouteClass.word(e.to()),
              e.cause());
      case AnnounceEvent.RouterTrouble _, AnnounceEvent.RouterRecovered _ -> About.DAEMON;
    };
  }

  private static About about(PoolEvent event) {
    return switch (event) {
      case PoolEvent.RealUp e -> new About(e.real().toString(), e.service(), null, UP, e.cause());
      case PoolEvent.RealDown e ->
          new About(e.real().toString(), e.service(), null, DOWN, e.cause());
      case PoolEvent.WeightChanged e ->
          new About(e.real().toString(), e.service(), e.before(), e.after(), e.cause());
      case PoolEvent.QuorumGained e ->
          new About(/* subject= */ null, e.service(), /* before= */ null, UP, /* cause= */ null);
      case PoolEvent.QuorumLost e -> new About(null, e.service(), null, DOWN, e.cause());
      case PoolEvent.SorryServerIn e ->
          new About(e.sorry().toString(), e.service(), null, UP, null);
      case PoolEvent.SorryServerOut e ->
          new About(e.sorry().toString(), e.service(), null, DOWN, null);
      case PoolEvent.BorrowingBegan e -> About.ofService(e.service(), e.own().text());
      case PoolEvent.BorrowingEnded e -> About.ofService(e.service(), e.own().text());
      case PoolEvent.FailOpenBegan e -> About.ofService(e.service());
      case PoolEvent.FailOpenEnded e -> About.ofService(e.service());
    };
  }
}
