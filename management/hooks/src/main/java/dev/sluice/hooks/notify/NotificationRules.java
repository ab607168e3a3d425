package dev.sluice.hooks.notify;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.NotifyScripts;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.hooks.notify.Notification.Call;
import dev.sluice.hooks.notify.Notification.Pipes;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolEvent;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Determines the notifications of an event under a configuration, without side effects. The lines
 * and arguments are keepalived's, as tools read them:
 *
 * <pre>
 * INSTANCE "name" STATE priority      GROUP "name" STATE 0
 * VS [ip]:tcp:80 UP|DOWN              RS [ip]:tcp:80 [vs]:tcp:80 UP|DOWN
 * </pre>
 *
 * Services of groups and firewall marks have other names ({@link ServiceNames}). STATE is MASTER,
 * BACKUP, FAULT, DELETED, STOP, MASTER_RX_LOWER_PRI, MASTER_PRIORITY or BACKUP_PRIORITY. DELETED is
 * an instance whose interface is gone, or which a reload has taken away; reported as FAULT unless
 * {@code notify_deleted} is given. The last three are no states: only the pipes get them, because a
 * {@code notify} script takes everything but MASTER for the end of it.
 */
final class NotificationRules {
  private final Map<String, VrrpInstance> instances = new HashMap<>();
  private final Map<String, VrrpSyncGroup> groups = new HashMap<>();
  private final Map<String, VrrpSyncGroup> groupOf = new HashMap<>();
  private final ServiceNames names;
  private final GlobalDefs settings;

  /** The instances of the previous configuration: removed ones still cause notifications. */
  private final Map<String, VrrpInstance> former;

  NotificationRules(Configuration configuration) {
    this(configuration, Map.of(), null);
  }

  /** The rules after a reload. */
  NotificationRules next(Configuration configuration) {
    return new NotificationRules(configuration, Map.copyOf(instances), names);
  }

  private NotificationRules(
      Configuration configuration,
      Map<String, VrrpInstance> former,
      @Nullable ServiceNames formerNames) {
    this.former = former;
    names = new ServiceNames(configuration, formerNames);
    settings = configuration.global();
    configuration.vrrpInstances().forEach(i -> instances.put(i.name(), i));
    for (VrrpSyncGroup group : configuration.syncGroups()) {
      groups.put(group.name(), group);
      group.members().forEach(member -> groupOf.putIfAbsent(member, group));
    }
  }

  /** The notifications of an event, in order. */
  List<Notification> of(JournalEvent event) {
    return switch (event) {
      case JournalEvent.Vrrp(VrrpEvent vrrp) -> {
        Notification notice = vrrp(vrrp);
        yield notice == null ? List.of() : List.of(notice);
      }
      case JournalEvent.Pool(PoolEvent pool, var _) -> {
        Notification notice = pool(pool);
        yield notice == null ? List.of() : List.of(notice);
      }
      case JournalEvent.VrrpReloaded(VrrpSnapshot states) ->
          settings.fifos().statesOnReload() ? states(states) : List.of();
      case JournalEvent.Bfd _,
          JournalEvent.Sync _,
          JournalEvent.VrrpStands _,
          JournalEvent.ServicesStand _,
          JournalEvent.Started _,
          JournalEvent.ConfigurationAccepted _,
          JournalEvent.ServicesChanged _,
          JournalEvent.BlocksChanged _,
          JournalEvent.ConfigurationRejected _,
          JournalEvent.ConfigurationHalfway _,
          JournalEvent.CheckFailed _,
          JournalEvent.Passive _,
          JournalEvent.RealPaused _,
          JournalEvent.RealResumed _,
          JournalEvent.Redispatched _,
          JournalEvent.Discovery _,
          JournalEvent.Announce _,
          JournalEvent.Floating _,
          JournalEvent.SiteDrained _,
          JournalEvent.SiteUndrained _,
          JournalEvent.ChangeLost _,
          JournalEvent.SignSeen _,
          JournalEvent.SignGone _,
          JournalEvent.ProblemBegan _,
          JournalEvent.ProblemChanged _,
          JournalEvent.ProblemEnded _,
          JournalEvent.PlaneChanged _,
          JournalEvent.PlaneRepaired _,
          JournalEvent.Flood _,
          JournalEvent.SynProxy _,
          JournalEvent.TableFull _,
          JournalEvent.LocalPortsScarce _,
          JournalEvent.PlaneFailed _,
          JournalEvent.ScriptEnded _,
          JournalEvent.NotifyFailed _,
          JournalEvent.MailSent _,
          JournalEvent.Stopping _ ->
          List.of();
    };
  }

  // --- VRRP -------------------------------------------------------------------------------------

  private @Nullable Notification vrrp(VrrpEvent event) {
    return switch (event) {
      case VrrpEvent.StateChanged e -> changed(e);
      case VrrpEvent.GroupStateChanged e -> changed(e);
      case VrrpEvent.InstanceStopped e when e.removed() -> removed(e);
      // The predecessor has run scripts and sent mails; readers of our new pipes know nothing yet.
      case VrrpEvent.Resumed e -> instanceForPipes(e.instance(), "MASTER", e.priority());
      case VrrpEvent.GroupResumed e -> groupForPipes(e.group(), "MASTER");
      case VrrpEvent.InstanceStopped e -> {
        NotifyScripts scripts = scriptsOf(e.instance());
        yield instance(e.instance(), "STOP", e.priority(), scripts.stop(), scripts.any(), null);
      }
      case VrrpEvent.GroupStopped e -> {
        NotifyScripts scripts = scriptsOfGroup(e.group());
        yield group(e.group(), "STOP", scripts.stop(), scripts.any(), null);
      }
      case VrrpEvent.PriorityChanged e ->
          switch (e.state()) {
            case MASTER, BACKUP ->
                tellsPriority(e.instance())
                    ? instanceForPipes(e.instance(), e.state() + "_PRIORITY", e.to())
                    : null;
            case INIT, FAULT -> null;
          };
      case VrrpEvent.LowerPrioritySeen e -> {
        NotifyScripts scripts = scriptsOf(e.instance());
        yield instance(
            e.instance(), "MASTER_RX_LOWER_PRI", e.ours(), scripts.masterRxLowerPri(), null, null);
      }
      case VrrpEvent.PacketRejected _,
          VrrpEvent.MasterSeen _,
          VrrpEvent.AddressAdded _,
          VrrpEvent.AddressRemoved _,
          VrrpEvent.AddressFailed _,
          VrrpEvent.ObjectChanged _,
          VrrpEvent.ConflictWon _,
          VrrpEvent.InstancesRenamed _,
          VrrpEvent.GroupsRenamed _,
          VrrpEvent.ObjectFailed _,
          VrrpEvent.Restored _,
          VrrpEvent.ScriptChanged _,
          VrrpEvent.ProgramChanged _,
          VrrpEvent.Warning _ ->
          null;
    };
  }

  private @Nullable Notification changed(VrrpEvent.StateChanged e) {
    if (e.to() == VrrpState.INIT) {
      return null;
    }
    NotifyScripts scripts = scriptsOf(e.instance());
    boolean deleted = e.interfaceGone() && scripts.tellsDeleted();
    String word = deleted ? "DELETED" : e.to().name();
    VrrpInstance config = instances.get(e.instance());
    boolean mails = config != null && config.notification().smtpAlert();
    return instance(
        e.instance(),
        word,
        e.priority(),
        deleted ? scripts.deleted() : own(scripts, e.to()),
        scripts.any(),
        mails ? alert("VRRP Instance " + e.instance(), e.to(), e.cause()) : null);
  }

  private @Nullable Notification changed(VrrpEvent.GroupStateChanged e) {
    if (e.to() == VrrpState.INIT) {
      return null;
    }
    NotifyScripts scripts = scriptsOfGroup(e.group());
    VrrpSyncGroup config = groups.get(e.group());
    boolean mails = config != null && config.notification().smtpAlert();
    return group(
        e.group(),
        e.to().name(),
        own(scripts, e.to()),
        scripts.any(),
        mails ? alert("VRRP Group " + e.group(), e.to(), "its members moved together") : null);
  }

  /**
   * Reports an instance that a reload has removed, as keepalived does: nothing if it was in FAULT
   * already.
   */
  private @Nullable Notification removed(VrrpEvent.InstanceStopped e) {
    VrrpInstance config = former.get(e.instance());
    NotifyScripts scripts = config == null ? NotifyScripts.none() : config.notification().scripts();
    boolean deleted = scripts.tellsDeleted();
    if (!deleted && e.from() == VrrpState.FAULT) {
      return null;
    }
    return instance(
        e.instance(),
        deleted ? "DELETED" : "FAULT",
        e.priority(),
        deleted ? scripts.deleted() : scripts.fault(),
        scripts.any(),
        null);
  }

  private static @Nullable Script own(NotifyScripts scripts, VrrpState state) {
    return switch (state) {
      case MASTER -> scripts.master();
      case BACKUP -> scripts.backup();
      case FAULT -> scripts.fault();
      case INIT -> null;
    };
  }

  private @Nullable Alert alert(String subject, VrrpState state, String cause) {
    if (state == VrrpState.FAULT && settings.mail().noFaults()) {
      return null;
    }
    return new Alert(
        subject + " - Entering " + state + " state",
        subject + " is now in state " + state + ".\nCause: " + cause + ".\n");
  }

  private boolean tellsPriority(String instance) {
    VrrpInstance config = instances.get(instance);
    VrrpSyncGroup group = groupOf.get(instance);
    return (config != null && config.notification().priorityChanges())
        || (group != null && group.notification().priorityChanges());
  }

  private NotifyScripts scriptsOf(String instance) {
    VrrpInstance config = instances.get(instance);
    return config == null ? NotifyScripts.none() : config.notification().scripts();
  }

  private NotifyScripts scriptsOfGroup(String group) {
    VrrpSyncGroup config = groups.get(group);
    return config == null ? NotifyScripts.none() : config.notification().scripts();
  }

  /** Returns a notification about an instance that runs no script and sends no mail. */
  private static Notification instanceForPipes(String name, String state, int priority) {
    return instance(name, state, priority, /* own= */ null, /* any= */ null, /* alert= */ null);
  }

  /** Returns a notification about a sync group that runs no script and sends no mail. */
  private static Notification groupForPipes(String name, String state) {
    return group(name, state, /* own= */ null, /* any= */ null, /* alert= */ null);
  }

  private static Notification instance(
      String name,
      String word,
      int priority,
      @Nullable Script own,
      @Nullable Script any,
      @Nullable Alert alert) {
    return notice("INSTANCE", name, word, priority, own, any, alert);
  }

  private static Notification group(
      String name, String word, @Nullable Script own, @Nullable Script any, @Nullable Alert alert) {
    return notice("GROUP", name, word, 0, own, any, alert);
  }

  private static Notification notice(
      String kind,
      String name,
      String word,
      int priority,
      @Nullable Script own,
      @Nullable Script any,
      @Nullable Alert alert) {
    List<Call> calls = new ArrayList<>(2);
    if (own != null) {
      calls.add(new Call(own, List.of()));
    }
    if (any != null) {
      calls.add(new Call(any, List.of(kind, name, word, Integer.toString(priority))));
    }
    return new Notification(
        Pipes.VRRP,
        kind + " " + name,
        kind + " \"" + name + "\" " + word + " " + priority,
        calls,
        alert);
  }

  /** The states of instances and groups, as lines for pipes only. */
  static List<Notification> states(VrrpSnapshot states) {
    List<Notification> all = new ArrayList<>();
    for (VrrpSnapshot.Instance i : states.instances()) {
      if (i.state() != VrrpState.INIT) {
        all.add(instanceForPipes(i.name(), i.state().name(), i.effectivePriority()));
      }
    }
    for (VrrpSnapshot.Group g : states.groups()) {
      if (g.state() != VrrpState.INIT) {
        all.add(groupForPipes(g.name(), g.state().name()));
      }
    }
    return all;
  }

  // --- services ---------------------------------------------------------------------------------

  /** The states of services and their servers, as lines for pipes only. */
  List<Notification> services(List<PoolStatus> states) {
    List<Notification> all = new ArrayList<>();
    for (PoolStatus pool : states) {
      for (PoolStatus.Real real : pool.reals()) {
        all.add(state(pool, line(pool.key(), real.key(), real.alive() ? "UP" : "DOWN")));
      }
      all.add(state(pool, line(pool.key(), pool.quorumUp() ? "UP" : "DOWN")));
    }
    return all;
  }

  private static Notification state(PoolStatus pool, String line) {
    return new Notification(Pipes.LVS, pool.key().toString(), line, List.of(), null);
  }

  private String line(VirtualServer.Key service, String word) {
    return "VS " + names.of(service) + " " + word;
  }

  private String line(VirtualServer.Key service, RealKey real, String word) {
    return "RS " + names.of(service, real) + " " + names.of(service) + " " + word;
  }

  private @Nullable Notification pool(PoolEvent event) {
    return switch (event) {
      case PoolEvent.RealUp e -> real(e, e.real(), "UP", e.cause());
      case PoolEvent.RealDown e -> real(e, e.real(), "DOWN", e.cause());
      case PoolEvent.QuorumGained e ->
          service(e, "UP", "the weight of its live real servers is " + e.weight());
      case PoolEvent.QuorumLost e -> service(e, "DOWN", e.cause());
      case PoolEvent.WeightChanged _,
          PoolEvent.SorryServerIn _,
          PoolEvent.SorryServerOut _,
          PoolEvent.BorrowingBegan _,
          PoolEvent.BorrowingEnded _,
          PoolEvent.FailOpenBegan _,
          PoolEvent.FailOpenEnded _ ->
          event.script() == null
              ? null
              : new Notification(
                  Pipes.LVS, event.service().toString(), "", calls(event.script()), null);
    };
  }

  private Notification real(PoolEvent event, RealKey key, String word, String cause) {
    String service = names.of(event.service());
    String real = names.of(event.service(), key);
    RealServer written = settings.mail().noChecker() ? null : names.written(event.service(), key);
    Alert alert =
        written != null && written.notification().smtpAlert()
            ? new Alert(
                "Realserver " + real + " of virtual server " + service + " - " + word,
                "Real server "
                    + ObjectNames.label(written.name(), real)
                    + " of "
                    + labelled(event.service())
                    + " is "
                    + word
                    + ".\nCause: "
                    + cause
                    + ".\n")
            : null;
    return new Notification(
        Pipes.LVS,
        event.service() + " " + key,
        line(event.service(), key, word),
        calls(event.script()),
        alert);
  }

  private Notification service(PoolEvent event, String word, String cause) {
    String name = names.of(event.service());
    VirtualServer config = names.written(event.service());
    Alert alert =
        config != null && config.notification().smtpAlert()
            ? new Alert(
                "Virtualserver " + name + " - " + word,
                "Virtual server "
                    + labelled(event.service())
                    + " is "
                    + word
                    + ".\nCause: "
                    + cause
                    + ".\n")
            : null;
    return new Notification(
        Pipes.LVS,
        event.service().toString(),
        line(event.service(), word),
        calls(event.script()),
        alert);
  }

  /** For the text of a mail. Its subject stays keepalived's, as filters read that. */
  private String labelled(VirtualServer.Key service) {
    VirtualServer written = names.written(service);
    return ObjectNames.label(written == null ? null : written.name(), names.of(service));
  }

  private static List<Call> calls(@Nullable Script script) {
    return script == null ? List.of() : List.of(new Call(script, List.of()));
  }
}
