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
 * Maps a journal event to the pipe lines, notify scripts and emails that the configuration asks
 * for. An instance is immutable and has no side effects; {@link Notifier} replaces it at each
 * reload.
 *
 * <p>Lines and script arguments have keepalived's format, because existing tools parse them:
 *
 * <pre>
 * INSTANCE "name" STATE priority      GROUP "name" STATE 0
 * VS [ip]:tcp:80 UP|DOWN              RS [ip]:tcp:80 [vs]:tcp:80 UP|DOWN
 * </pre>
 *
 * Services of groups and firewall marks have other names (see {@link NotifyNameFormatter}).
 *
 * <p>STATE is MASTER, BACKUP, FAULT, DELETED, STOP, MASTER_RX_LOWER_PRI, MASTER_PRIORITY or
 * BACKUP_PRIORITY. DELETED means that the instance's interface is gone, or that a reload has
 * removed the instance. It is reported as FAULT unless {@code notify_deleted} is set. The last
 * three values are not states. They go to the pipes but not to the generic {@code notify} script,
 * which would take anything other than MASTER to mean that the instance is no longer master.
 */
final class NotificationRules {
  private final Map<String, VrrpInstance> instances = new HashMap<>();
  private final Map<String, VrrpSyncGroup> groups = new HashMap<>();
  private final Map<String, VrrpSyncGroup> groupOf = new HashMap<>();
  private final NotifyNameFormatter names;
  private final GlobalDefs settings;

  /**
   * The instances of the previous configuration. They are needed to notify about an instance that a
   * reload has removed.
   */
  private final Map<String, VrrpInstance> previousInstances;

  NotificationRules(Configuration configuration) {
    this(configuration, Map.of(), null);
  }

  /**
   * Returns the rules for a reloaded configuration. They remember the current objects, so that
   * their removal can be reported.
   */
  NotificationRules afterReload(Configuration configuration) {
    return new NotificationRules(configuration, Map.copyOf(instances), names);
  }

  private NotificationRules(
      Configuration configuration,
      Map<String, VrrpInstance> previousInstances,
      @Nullable NotifyNameFormatter formerNames) {
    this.previousInstances = previousInstances;
    names = new NotifyNameFormatter(configuration, formerNames);
    settings = configuration.global();
    configuration.vrrpInstances().forEach(i -> instances.put(i.name(), i));
    for (VrrpSyncGroup group : configuration.syncGroups()) {
      groups.put(group.name(), group);
      group.members().forEach(member -> groupOf.putIfAbsent(member, group));
    }
  }

  /** Returns the notifications that an event triggers, in the order of delivery. */
  List<Notification> of(JournalEvent event) {
    return switch (event) {
      case JournalEvent.Vrrp(VrrpEvent vrrp) -> {
        Notification notice = forVrrpEvent(vrrp);
        yield notice == null ? List.of() : List.of(notice);
      }
      case JournalEvent.Pool(PoolEvent pool, var _) -> {
        Notification notice = forPoolEvent(pool);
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

  private @Nullable Notification forVrrpEvent(VrrpEvent event) {
    return switch (event) {
      case VrrpEvent.StateChanged e -> forStateChange(e);
      case VrrpEvent.GroupStateChanged e -> forStateChange(e);
      case VrrpEvent.InstanceStopped e when e.removed() -> forRemovedInstance(e);
      // The previous daemon has already run the scripts and sent the emails, but readers of the new
      // pipes need the state.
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
                notifiesPriorityChanges(e.instance())
                    ? instanceForPipes(e.instance(), e.state() + "_PRIORITY", e.to())
                    : null;
            case INIT, FAULT -> null;
          };
      case VrrpEvent.LowerPrioritySeen e -> {
        NotifyScripts scripts = scriptsOf(e.instance());
        yield instance(
            e.instance(),
            "MASTER_RX_LOWER_PRI",
            e.localPriority(),
            scripts.masterRxLowerPri(),
            null,
            null);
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

  private @Nullable Notification forStateChange(VrrpEvent.StateChanged e) {
    if (e.to() == VrrpState.INIT) {
      return null;
    }
    NotifyScripts scripts = scriptsOf(e.instance());
    boolean deleted = e.interfaceGone() && scripts.tellsDeleted();
    String stateName = deleted ? "DELETED" : e.to().name();
    VrrpInstance config = instances.get(e.instance());
    boolean mails = config != null && config.notification().smtpAlert();
    return instance(
        e.instance(),
        stateName,
        e.priority(),
        deleted ? scripts.deleted() : scriptForState(scripts, e.to()),
        scripts.any(),
        mails ? alert("VRRP Instance " + e.instance(), e.to(), e.cause()) : null);
  }

  private @Nullable Notification forStateChange(VrrpEvent.GroupStateChanged e) {
    if (e.to() == VrrpState.INIT) {
      return null;
    }
    NotifyScripts scripts = scriptsOfGroup(e.group());
    VrrpSyncGroup config = groups.get(e.group());
    boolean mails = config != null && config.notification().smtpAlert();
    return group(
        e.group(),
        e.to().name(),
        scriptForState(scripts, e.to()),
        scripts.any(),
        mails ? alert("VRRP Group " + e.group(), e.to(), "its members moved together") : null);
  }

  /**
   * Returns the notification for an instance that a reload has removed. As in keepalived, there is
   * none if the instance was already in FAULT and has no {@code notify_deleted}.
   */
  private @Nullable Notification forRemovedInstance(VrrpEvent.InstanceStopped e) {
    VrrpInstance config = previousInstances.get(e.instance());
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

  private static @Nullable Script scriptForState(NotifyScripts scripts, VrrpState state) {
    return switch (state) {
      case MASTER -> scripts.master();
      case BACKUP -> scripts.backup();
      case FAULT -> scripts.fault();
      case INIT -> null;
    };
  }

  private @Nullable MailAlert alert(String subject, VrrpState state, String cause) {
    if (state == VrrpState.FAULT && settings.mail().noFaults()) {
      return null;
    }
    return new MailAlert(
        subject + " - Entering " + state + " state",
        subject + " is now in state " + state + ".\nCause: " + cause + ".\n");
  }

  private boolean notifiesPriorityChanges(String instance) {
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
    return instance(
        name,
        state,
        priority,
        /* stateScript= */ null,
        /* genericScript= */ null,
        /* alert= */ null);
  }

  /** Returns a notification about a sync group that runs no script and sends no mail. */
  private static Notification groupForPipes(String name, String state) {
    return group(
        name, state, /* stateScript= */ null, /* genericScript= */ null, /* alert= */ null);
  }

  private static Notification instance(
      String name,
      String stateName,
      int priority,
      @Nullable Script stateScript,
      @Nullable Script genericScript,
      @Nullable MailAlert alert) {
    return vrrpNotification(
        "INSTANCE", name, stateName, priority, stateScript, genericScript, alert);
  }

  private static Notification group(
      String name,
      String stateName,
      @Nullable Script stateScript,
      @Nullable Script genericScript,
      @Nullable MailAlert alert) {
    return vrrpNotification("GROUP", name, stateName, 0, stateScript, genericScript, alert);
  }

  private static Notification vrrpNotification(
      String kind,
      String name,
      String stateName,
      int priority,
      @Nullable Script stateScript,
      @Nullable Script genericScript,
      @Nullable MailAlert alert) {
    List<Call> calls = new ArrayList<>(2);
    if (stateScript != null) {
      calls.add(new Call(stateScript, List.of()));
    }
    if (genericScript != null) {
      calls.add(
          new Call(genericScript, List.of(kind, name, stateName, Integer.toString(priority))));
    }
    return new Notification(
        Pipes.VRRP,
        kind + " " + name,
        kind + " \"" + name + "\" " + stateName + " " + priority,
        calls,
        alert);
  }

  /**
   * Returns the current states of instances and sync groups as pipe lines, without scripts or
   * emails.
   */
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

  /**
   * Returns the current states of services and their real servers as pipe lines, without scripts or
   * emails.
   */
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

  private String line(VirtualServer.Key service, String stateName) {
    return "VS " + names.of(service) + " " + stateName;
  }

  private String line(VirtualServer.Key service, RealKey real, String stateName) {
    return "RS " + names.of(service, real) + " " + names.of(service) + " " + stateName;
  }

  private @Nullable Notification forPoolEvent(PoolEvent event) {
    return switch (event) {
      case PoolEvent.RealUp e -> forRealServer(e, e.real(), "UP", e.cause());
      case PoolEvent.RealDown e -> forRealServer(e, e.real(), "DOWN", e.cause());
      case PoolEvent.QuorumGained e ->
          forService(e, "UP", "the weight of its live real servers is " + e.weight());
      case PoolEvent.QuorumLost e -> forService(e, "DOWN", e.cause());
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

  private Notification forRealServer(PoolEvent event, RealKey key, String stateName, String cause) {
    String service = names.of(event.service());
    String real = names.of(event.service(), key);
    RealServer configured =
        settings.mail().noChecker() ? null : names.configured(event.service(), key);
    MailAlert alert =
        configured != null && configured.notification().smtpAlert()
            ? new MailAlert(
                "Realserver " + real + " of virtual server " + service + " - " + stateName,
                "Real server "
                    + ObjectNames.label(configured.name(), real)
                    + " of "
                    + serviceLabel(event.service())
                    + " is "
                    + stateName
                    + ".\nCause: "
                    + cause
                    + ".\n")
            : null;
    return new Notification(
        Pipes.LVS,
        event.service() + " " + key,
        line(event.service(), key, stateName),
        calls(event.script()),
        alert);
  }

  private Notification forService(PoolEvent event, String stateName, String cause) {
    String name = names.of(event.service());
    VirtualServer config = names.configured(event.service());
    MailAlert alert =
        config != null && config.notification().smtpAlert()
            ? new MailAlert(
                "Virtualserver " + name + " - " + stateName,
                "Virtual server "
                    + serviceLabel(event.service())
                    + " is "
                    + stateName
                    + ".\nCause: "
                    + cause
                    + ".\n")
            : null;
    return new Notification(
        Pipes.LVS,
        event.service().toString(),
        line(event.service(), stateName),
        calls(event.script()),
        alert);
  }

  /**
   * Returns the service's label for the body of an email. The subject keeps keepalived's format,
   * because mail filters match on it.
   */
  private String serviceLabel(VirtualServer.Key service) {
    VirtualServer configured = names.configured(service);
    return ObjectNames.label(configured == null ? null : configured.name(), names.of(service));
  }

  private static List<Call> calls(@Nullable Script script) {
    return script == null ? List.of() : List.of(new Call(script, List.of()));
  }
}
