package dev.sluice.snmp.mib;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.NotifyScripts;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.snmp.agentx.Value;
import dev.sluice.snmp.subject.Setting;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** VRRP instances and sync groups. */
final class InstanceTables {
  private static final long CENTISECOND_MILLIS = 10;

  /** The priority of the addresses' owner. */
  private static final int OWNER = 255;

  private InstanceTables() {}

  /**
   * An instance.
   *
   * @param running null: not yet
   */
  private record Instance(
      State of,
      VrrpInstance written,
      VrrpSnapshot.@Nullable Instance running,
      @Nullable String syncInterface) {
    static List<Instance> all(State state) {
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

    boolean holdsAll() {
      return running != null
          && running.state() == VrrpState.MASTER
          && Stream.of(running.addresses(), running.excluded())
              .flatMap(List::stream)
              .allMatch(VrrpSnapshot.Address::present);
    }
  }

  static List<Table<?>> tables() {
    return List.of(groups(), members(), instances());
  }

  /** VrrpState. */
  static Value state(VrrpState state) {
    return Values.number(
        switch (state) {
          case INIT -> 0;
          case BACKUP -> 1;
          case MASTER -> 2;
          case FAULT -> 3;
        });
  }

  /** The state that the file begins with. */
  static Value initialState(VrrpInstance written) {
    return state(written.election().startAsMaster() ? VrrpState.MASTER : VrrpState.BACKUP);
  }

  private record Group(VrrpSyncGroup written, VrrpState state) {
    static List<Group> all(State state) {
      return state.configuration().syncGroups().stream()
          .map(g -> new Group(g, stateOf(state, g.name())))
          .toList();
    }

    private static VrrpState stateOf(State state, String name) {
      return state.now().vrrp().groups().stream()
          .filter(g -> g.name().equals(name))
          .map(VrrpSnapshot.Group::state)
          .findFirst()
          .orElse(VrrpState.INIT);
    }

    NotifyScripts scripts() {
      return written.notification().scripts();
    }
  }

  private static Table<Group> groups() {
    return new Table<Group>(Names.VRRP.then(1, 1), state -> Rows.numbered(Group.all(state)))
        .column(2, g -> Values.text(g.written.name()))
        .column(3, g -> state(g.state))
        .column(4, g -> Value.truth(g.written.notification().smtpAlert()))
        .column(5, g -> Value.truth(runsSomething(g.scripts())))
        .column(6, g -> Values.command(g.scripts().master()))
        .column(7, g -> Values.command(g.scripts().backup()))
        .column(8, g -> Values.command(g.scripts().fault()))
        .column(9, g -> Values.command(g.scripts().any()))
        .column(10, g -> Value.truth(g.written.trackingWeight()))
        .column(11, g -> Values.command(g.scripts().stop()));
  }

  private static boolean runsSomething(NotifyScripts scripts) {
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

  private static Table<String> members() {
    return new Table<String>(
            Names.VRRP.then(2, 1),
            state ->
                Rows.nested(
                    state.configuration().syncGroups(),
                    (group, numbers) -> group.members().forEach(numbers::add)))
        .column(2, Values::text);
  }

  private static Table<Instance> instances() {
    Table<Instance> table =
        new Table<>(Names.VRRP.then(3, 1), state -> Rows.numbered(Instance.all(state)));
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

  private static void identity(Table<Instance> table) {
    table
        .column(2, i -> Values.text(i.written.name()))
        .column(3, i -> Values.gauge(i.written.virtualRouterId()))
        .column(4, i -> state(i.state()))
        .column(5, i -> initialState(i.written))
        .column(6, i -> state(i.state()))
        .column(10, i -> Values.text(i.written.device()))
        .column(18, i -> Values.text(i.running == null ? null : i.running.group()))
        .column(30, i -> Values.number(i.written.adverts().version()))
        .column(
            34,
            i -> i.written.unicast() ? null : Values.family(i.written.transport().multicastGroup()))
        .column(
            35,
            i ->
                i.written.unicast() ? null : Values.address(i.written.transport().multicastGroup()))
        .column(36, i -> Value.truth(!i.written.adverts().checksumWithPseudoHeader()));
  }

  private static void election(Table<Instance> table) {
    table
        .column(
            7,
            i -> Values.number(i.written.election().priority()),
            setter(OWNER - 1, Setting.Priority::new))
        .column(
            8,
            i ->
                Values.number(
                    i.running == null
                        ? i.written.election().priority()
                        : i.running.effectivePriority()))
        .column(9, i -> Value.truth(i.holdsAll()))
        // As keepalived: whether it tracks interfaces besides its own.
        .column(11, i -> Value.truth(!TrackerTables.interfaces(i.written).isEmpty()))
        .column(
            12,
            i ->
                i.written.adverts().version() == 2
                    ? Values.seconds(i.written.timing().advertInterval())
                    : Values.gauge(
                        i.written.timing().advertInterval().toMillis() / CENTISECOND_MILLIS))
        .column(
            13,
            i -> Value.truth(i.written.election().preempt()),
            setter(2, truth -> new Setting.Preempt(truth == 1)))
        .column(14, i -> Values.seconds(i.written.timing().preemptDelay()))
        .column(
            15,
            i ->
                Values.number(
                    switch (i.written.adverts().authentication()) {
                      case Authentication.None _ -> 0;
                      case Authentication.Pass _ -> 1;
                      case Authentication.Ah _ -> 2;
                    }));
  }

  private static void settings(Table<Instance> table) {
    table
        .column(16, i -> Value.truth(i.syncInterface != null))
        .column(17, i -> Values.text(i.syncInterface))
        .column(19, i -> Values.seconds(i.written.held().garp().delay()))
        .column(20, i -> Value.truth(i.written.notification().smtpAlert()))
        .column(21, i -> Value.truth(runsSomething(i.written.notification().scripts())))
        // Version 2 does not know it.
        .column(
            27,
            i ->
                i.written.adverts().version() == 2
                    ? Values.number(0)
                    : Value.truth(i.written.held().accept()),
            (i, wanted, tryOnly) ->
                i.written.adverts().version() == 2
                    ? Table.NOT_WRITABLE
                    : setter(2, truth -> new Setting.Accept(truth == 1)).set(i, wanted, tryOnly))
        .column(28, i -> Value.truth(i.written.link().promoteSecondaries()))
        .column(29, i -> Value.truth(i.written.link().linkbeatPolling()))
        .column(33, i -> Value.truth(i.written.notification().scripts().tellsDeleted()));
  }

  /**
   * For a number from 1 to {@code most}. An owner of addresses stays as it is, and nobody becomes
   * one: too many rules of the file depend on that.
   */
  private static Table.Setter<Instance> setter(int most, IntFunction<Setting> setting) {
    return (i, wanted, tryOnly) -> {
      if (!(wanted instanceof Value.Int(int number))) {
        return Table.WRONG_TYPE;
      }
      if (number < 1 || number > most) {
        return Table.WRONG_VALUE;
      }
      if (i.running == null || i.written.election().priority() == OWNER) {
        return Table.INCONSISTENT_VALUE;
      }
      if (!tryOnly) {
        i.of.set(i.written.name(), setting.apply(number));
      }
      return 0;
    };
  }

  private static Function<Instance, @Nullable Value> script(
      Function<NotifyScripts, @Nullable Script> which) {
    return i -> Values.command(which.apply(i.written.notification().scripts()));
  }
}
