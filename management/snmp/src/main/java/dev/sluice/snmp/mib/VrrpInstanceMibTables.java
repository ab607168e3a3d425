package dev.sluice.snmp.mib;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.NotifyScripts;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.snmp.agentx.SnmpValue;
import dev.sluice.snmp.subject.SnmpInstanceSetting;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Defines the tables of KEEPALIVED-MIB for VRRP instances, sync groups and their members. An
 * instance's priority, preemption and accept mode are writable. Column numbers are those of the
 * MIB.
 */
final class VrrpInstanceMibTables {
  private static final long CENTISECOND_MILLIS = 10;

  /** The priority of the router that owns the addresses. */
  private static final int OWNER_PRIORITY = 255;

  private VrrpInstanceMibTables() {}

  /**
   * One row of the instance table.
   *
   * @param running the instance's runtime state, or null if it has not started yet
   */
  private record Instance(
      MibSnapshot snapshot,
      VrrpInstance config,
      VrrpSnapshot.@Nullable Instance running,
      @Nullable String syncInterface) {
    static List<Instance> all(MibSnapshot state) {
      GlobalDefs.SyncDaemon sync = state.configuration().global().lvs().syncDaemon();
      return state.configuration().vrrpInstances().stream()
          .map(i ->
              new Instance(
                  state,
                  i,
                  state.instance(i.name()),
                  sync != null && i.name().equals(sync.vrrpInstance())
                      ? sync.interfaceName()
                      : null))
          .toList();
    }

    VrrpState state() {
      return running == null ? VrrpState.INIT : running.state();
    }

    boolean hasAllVips() {
      return running != null
          && running.state() == VrrpState.MASTER
          && Stream.of(running.addresses(), running.excluded())
              .flatMap(List::stream)
              .allMatch(VrrpSnapshot.Address::present);
    }
  }

  static List<MibTable<?>> tables() {
    return List.of(groups(), members(), instances());
  }

  /** Converts a state to the MIB's VrrpState number. */
  static SnmpValue state(VrrpState state) {
    return MibValueConverter.number(
        switch (state) {
          case INIT -> 0;
          case BACKUP -> 1;
          case MASTER -> 2;
          case FAULT -> 3;
        });
  }

  /** Returns the initial state that the configuration gives an instance. */
  static SnmpValue initialState(VrrpInstance configured) {
    return state(configured.election().startAsMaster() ? VrrpState.MASTER : VrrpState.BACKUP);
  }

  private record Group(VrrpSyncGroup config, VrrpState state) {
    static List<Group> all(MibSnapshot state) {
      return state.configuration().syncGroups().stream()
          .map(g -> new Group(g, stateOf(state, g.name())))
          .toList();
    }

    private static VrrpState stateOf(MibSnapshot state, String name) {
      return state.daemon().vrrp().groups().stream()
          .filter(g -> g.name().equals(name))
          .map(VrrpSnapshot.Group::state)
          .findFirst()
          .orElse(VrrpState.INIT);
    }

    NotifyScripts scripts() {
      return config.notification().scripts();
    }
  }

  private static MibTable<Group> groups() {
    return new MibTable<Group>(
            MibRoots.VRRP.append(1, 1), state -> MibTableRows.numbered(Group.all(state)))
        .column(2, g -> MibValueConverter.text(g.config.name()))
        .column(3, g -> state(g.state))
        .column(4, g -> SnmpValue.truth(g.config.notification().smtpAlert()))
        .column(5, g -> SnmpValue.truth(hasNotifyScript(g.scripts())))
        .column(6, g -> MibValueConverter.command(g.scripts().master()))
        .column(7, g -> MibValueConverter.command(g.scripts().backup()))
        .column(8, g -> MibValueConverter.command(g.scripts().fault()))
        .column(9, g -> MibValueConverter.command(g.scripts().any()))
        .column(10, g -> SnmpValue.truth(g.config.trackingWeight()))
        .column(11, g -> MibValueConverter.command(g.scripts().stop()));
  }

  private static boolean hasNotifyScript(NotifyScripts scripts) {
    return Stream.of(
            scripts.master(),
            scripts.backup(),
            scripts.fault(),
            scripts.stop(),
            scripts.deleted(),
            scripts.masterRxLowerPri(),
            scripts.any())
        .anyMatch(Objects::nonNull);
  }

  private static MibTable<String> members() {
    return new MibTable<String>(
            MibRoots.VRRP.append(2, 1),
            state ->
                MibTableRows.nested(
                    state.configuration().syncGroups(),
                    (group, numbers) -> group.members().forEach(numbers::add)))
        .column(2, MibValueConverter::text);
  }

  private static MibTable<Instance> instances() {
    MibTable<Instance> table =
        new MibTable<>(
            MibRoots.VRRP.append(3, 1), state -> MibTableRows.numbered(Instance.all(state)));
    identity(table);
    election(table);
    settings(table);
    table
        .column(22, script(NotifyScripts::master))
        .column(23, script(NotifyScripts::backup))
        .column(24, script(NotifyScripts::fault))
        .column(25, script(NotifyScripts::stop))
        .column(26, script(NotifyScripts::any))
        .column(31, script(NotifyScripts::masterRxLowerPri))
        .column(32, script(NotifyScripts::deleted));
    return table;
  }

  private static void identity(MibTable<Instance> table) {
    table
        .column(2, i -> MibValueConverter.text(i.config.name()))
        .column(3, i -> MibValueConverter.gauge(i.config.virtualRouterId()))
        .column(4, i -> state(i.state()))
        .column(5, i -> initialState(i.config))
        .column(6, i -> state(i.state()))
        .column(10, i -> MibValueConverter.text(i.config.device()))
        .column(18, i -> MibValueConverter.text(i.running == null ? null : i.running.group()))
        .column(30, i -> MibValueConverter.number(i.config.adverts().version()))
        .column(
            34,
            i ->
                i.config.unicast()
                    ? null
                    : MibValueConverter.family(i.config.transport().multicastGroup()))
        .column(
            35,
            i ->
                i.config.unicast()
                    ? null
                    : MibValueConverter.address(i.config.transport().multicastGroup()))
        .column(36, i -> SnmpValue.truth(!i.config.adverts().checksumWithPseudoHeader()));
  }

  private static void election(MibTable<Instance> table) {
    table
        .column(
            7,
            i -> MibValueConverter.number(i.config.election().priority()),
            setter(OWNER_PRIORITY - 1, SnmpInstanceSetting.Priority::new))
        .column(
            8,
            i ->
                MibValueConverter.number(
                    i.running == null
                        ? i.config.election().priority()
                        : i.running.effectivePriority()))
        .column(9, i -> SnmpValue.truth(i.hasAllVips()))
        // As in keepalived, this is true if the instance tracks interfaces besides its own.
        .column(11, i -> SnmpValue.truth(!TrackerMibTables.interfaces(i.config).isEmpty()))
        .column(
            12,
            i ->
                i.config.adverts().version() == 2
                    ? MibValueConverter.seconds(i.config.timing().advertInterval())
                    : MibValueConverter.gauge(
                        i.config.timing().advertInterval().toMillis() / CENTISECOND_MILLIS))
        .column(
            13,
            i -> SnmpValue.truth(i.config.election().preempt()),
            setter(2, truth -> new SnmpInstanceSetting.Preempt(truth == 1)))
        .column(14, i -> MibValueConverter.seconds(i.config.timing().preemptDelay()))
        .column(
            15,
            i ->
                MibValueConverter.number(
                    switch (i.config.adverts().authentication()) {
                      case Authentication.None _ -> 0;
                      case Authentication.Pass _ -> 1;
                      case Authentication.Ah _ -> 2;
                    }));
  }

  private static void settings(MibTable<Instance> table) {
    table
        .column(16, i -> SnmpValue.truth(i.syncInterface != null))
        .column(17, i -> MibValueConverter.text(i.syncInterface))
        .column(19, i -> MibValueConverter.seconds(i.config.held().garp().delay()))
        .column(20, i -> SnmpValue.truth(i.config.notification().smtpAlert()))
        .column(21, i -> SnmpValue.truth(hasNotifyScript(i.config.notification().scripts())))
        // VRRP version 2 has no accept mode.
        .column(
            27,
            i ->
                i.config.adverts().version() == 2
                    ? MibValueConverter.number(0)
                    : SnmpValue.truth(i.config.held().accept()),
            (i, wanted, tryOnly) ->
                i.config.adverts().version() == 2
                    ? MibTable.NOT_WRITABLE
                    : setter(2, truth -> new SnmpInstanceSetting.Accept(truth == 1))
                        .set(i, wanted, tryOnly))
        .column(28, i -> SnmpValue.truth(i.config.link().promoteSecondaries()))
        .column(29, i -> SnmpValue.truth(i.config.link().linkbeatPolling()))
        .column(33, i -> SnmpValue.truth(i.config.notification().scripts().tellsDeleted()));
  }

  /**
   * Returns a setter that accepts the numbers 1 to {@code max}. An address owner (priority 255)
   * cannot be changed, and no instance can be made an owner, because too many configuration rules
   * depend on that.
   */
  private static MibTable.Setter<Instance> setter(
      int max, IntFunction<SnmpInstanceSetting> setting) {
    return (i, wanted, tryOnly) -> {
      if (!(wanted instanceof SnmpValue.Int(int number))) {
        return MibTable.WRONG_TYPE;
      }
      if (number < 1 || number > max) {
        return MibTable.WRONG_VALUE;
      }
      if (i.running == null || i.config.election().priority() == OWNER_PRIORITY) {
        return MibTable.INCONSISTENT_VALUE;
      }
      if (!tryOnly) {
        i.snapshot.set(i.config.name(), setting.apply(number));
      }
      return 0;
    };
  }

  private static Function<Instance, @Nullable SnmpValue> script(
      Function<NotifyScripts, @Nullable Script> which) {
    return i -> MibValueConverter.command(which.apply(i.config.notification().scripts()));
  }
}
