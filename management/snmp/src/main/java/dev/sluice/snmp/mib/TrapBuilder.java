package dev.sluice.snmp.mib;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.SnmpValue;
import dev.sluice.snmp.agentx.VarBind;
import dev.sluice.snmp.subject.SnmpDataSource;
import dev.sluice.snmp.subject.SnmpDataSource.Service;
import dev.sluice.snmp.subject.TrapEvent;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds the SNMP traps for a {@link TrapEvent}. Each trap is a list of variable bindings, with the
 * same objects in the same order as keepalived sends. One event may yield several traps, one for
 * each enabled MIB. The traps are built on the thread {@code sluice-snmp} just before they are
 * sent.
 */
public final class TrapBuilder {
  private static final Oid SNMP_TRAP_OID = Oid.of(1, 3, 6, 1, 6, 3, 1, 1, 4, 1, 0);

  private TrapBuilder() {}

  /** Returns the traps for an event, or an empty list without {@code enable_traps}. */
  public static List<List<VarBind>> of(TrapEvent event, MibSnapshot state) {
    GlobalDefs.Snmp settings = state.daemon().snmpSettings();
    if (!settings.traps()) {
      return List.of();
    }
    var all = new ArrayList<List<VarBind>>();
    switch (event) {
      case TrapEvent.Instance(String name, TrapEvent.Stage stage) -> {
        if (settings.vrrp()) {
          all.add(instance(state, name, stage));
        }
        if (stage == TrapEvent.Stage.MASTER) {
          all.addAll(newMaster(state, settings, name));
        }
      }
      case TrapEvent.Group(String name, TrapEvent.Stage stage) -> {
        if (settings.vrrp()) {
          all.add(
              List.of(
                  trapOid(MibRoots.VRRP.append(10, 0, 1)),
                  new VarBind(MibRoots.VRRP.append(1, 1, 2), SnmpValue.text(name)),
                  new VarBind(MibRoots.VRRP.append(1, 1, 3), number(stage)),
                  router(state)));
        }
      }
      case TrapEvent.Rejected rejected -> all.addAll(rejected(state, settings, rejected));
      case TrapEvent.Real real -> {
        if (settings.checker()) {
          all.add(server(state, real));
        }
      }
      case TrapEvent.Quorum quorum -> {
        if (settings.checker()) {
          all.add(quorum(state, quorum));
        }
      }
    }
    return all;
  }

  private static VarBind trapOid(Oid notification) {
    return new VarBind(SNMP_TRAP_OID, new SnmpValue.Name(notification));
  }

  private static VarBind router(MibSnapshot state) {
    return new VarBind(MibRoots.GLOBAL.append(2, 0), SnmpValue.text(state.routerId()));
  }

  private static SnmpValue number(TrapEvent.Stage stage) {
    return MibValueConverter.number(
        switch (stage) {
          case INIT -> 0;
          case BACKUP -> 1;
          case MASTER -> 2;
          case FAULT -> 3;
          case STOPPED -> 5;
          case DELETED -> 6;
        });
  }

  private static List<VarBind> instance(MibSnapshot state, String name, TrapEvent.Stage stage) {
    VrrpInstance configured =
        state.configuration().vrrpInstances().stream()
            .filter(i -> i.name().equals(name))
            .findFirst()
            .orElse(null);
    return List.of(
        trapOid(MibRoots.VRRP.append(10, 0, 2)),
        new VarBind(MibRoots.VRRP.append(3, 1, 2), SnmpValue.text(name)),
        new VarBind(MibRoots.VRRP.append(3, 1, 4), number(stage)),
        new VarBind(
            MibRoots.VRRP.append(3, 1, 5),
            configured == null
                ? MibValueConverter.number(1)
                : VrrpInstanceMibTables.initialState(configured)),
        router(state));
  }

  /** Returns the new-master traps of the two RFC MIBs. */
  private static List<List<VarBind>> newMaster(
      MibSnapshot state, GlobalDefs.Snmp settings, String name) {
    var all = new ArrayList<List<VarBind>>();
    for (VirtualRouterRow r :
        VirtualRouterRow.all(state, router -> router.config().name().equals(name))) {
      if (settings.rfcV2() && r.isOfVersion2(name)) {
        all.add(
            List.of(
                trapOid(MibRoots.RFC_2787.append(0, 1)),
                new VarBind(
                    MibRoots.RFC_2787.append(1, 3, 1, 7).append(r.index()),
                    new SnmpValue.Address(r.primary()))));
      }
      if (settings.rfcV3()) {
        all.add(
            List.of(
                trapOid(MibRoots.RFC_6527.append(0, 1)),
                new VarBind(
                    MibRoots.RFC_6527.append(1, 1, 1, 1, 3).append(r.v3Index()),
                    SnmpValue.address(r.primary())),
                new VarBind(
                    MibRoots.RFC_6527.append(1, 2, 5, 1, 2).append(r.v3Index()),
                    MibValueConverter.number(VrrpV3MibTables.masterReason(r)))));
      }
    }
    return all;
  }

  private static List<List<VarBind>> rejected(
      MibSnapshot state, GlobalDefs.Snmp settings, TrapEvent.Rejected event) {
    return switch (event.flaw()) {
      case AUTH_INVALID_TYPE -> authentication(state, settings, event, 1);
      case AUTH_TYPE_MISMATCH -> authentication(state, settings, event, 2);
      case AUTH_FAILURE -> authentication(state, settings, event, 3);
      case TTL -> protocol(state, settings, event, 1);
      case VERSION -> protocol(state, settings, event, 2);
      case CHECKSUM -> protocol(state, settings, event, 3);
    };
  }

  private static List<List<VarBind>> authentication(
      MibSnapshot state, GlobalDefs.Snmp settings, TrapEvent.Rejected event, int error) {
    Oid objects = MibRoots.RFC_2787.append(1);
    return VirtualRouterRow.all(state, r -> settings.rfcV2() && r.isOfVersion2(event.instance()))
        .stream()
        .map(r ->
            List.of(
                trapOid(MibRoots.RFC_2787.append(0, 2)),
                new VarBind(
                    objects.append(5).append(r.index()), new SnmpValue.Address(event.sender())),
                new VarBind(objects.append(6).append(r.index()), MibValueConverter.number(error))))
        .toList();
  }

  private static List<List<VarBind>> protocol(
      MibSnapshot state, GlobalDefs.Snmp settings, TrapEvent.Rejected event, int error) {
    Oid reason = MibRoots.RFC_6527.append(1, 2, 5, 1, 6);
    return VirtualRouterRow.all(
            state, r -> settings.rfcV3() && r.config().name().equals(event.instance()))
        .stream()
        .map(r ->
            List.of(
                trapOid(MibRoots.RFC_6527.append(0, 2)),
                new VarBind(reason.append(r.v3Index()), MibValueConverter.number(error))))
        .toList();
  }

  private static List<VarBind> server(MibSnapshot state, TrapEvent.Real event) {
    var values = new ArrayList<VarBind>();
    Oid entry = MibRoots.CHECK.append(4, 1);
    values.add(trapOid(MibRoots.CHECK.append(5, 0, 1)));
    add(values, entry.append(3), MibValueConverter.family(event.real().address()));
    add(values, entry.append(4), SnmpValue.address(event.real().address()));
    add(values, entry.append(5), MibValueConverter.gauge(event.real().port()));
    add(values, entry.append(6), SnmpValue.truth(event.alive()));
    int serviceIndex = indexOfService(state, event.service());
    service(values, state, serviceIndex);
    servers(values, state, serviceIndex);
    return values;
  }

  private static List<VarBind> quorum(MibSnapshot state, TrapEvent.Quorum event) {
    var values = new ArrayList<VarBind>();
    Oid entry = MibRoots.CHECK.append(3, 1);
    values.add(trapOid(MibRoots.CHECK.append(5, 0, 2)));
    int serviceIndex = indexOfService(state, event.service());
    service(values, state, serviceIndex);
    add(values, entry.append(23), MibValueConverter.number(event.ends() ? 3 : event.met() ? 1 : 2));
    if (serviceIndex >= 0) {
      add(
          values,
          entry.append(22),
          MibValueConverter.gauge(
              state.daemon().services().get(serviceIndex).config().pool().quorum()));
    }
    servers(values, state, serviceIndex);
    return values;
  }

  private static void add(List<VarBind> to, Oid name, @Nullable SnmpValue value) {
    if (value != null) {
      to.add(new VarBind(name, value));
    }
  }

  /**
   * Returns the service's index in the list of all services, or -1 if the service has been removed.
   */
  private static int indexOfService(MibSnapshot state, VirtualServer.Key key) {
    List<Service> services = state.daemon().services();
    for (int i = 0; i < services.size(); i++) {
      if (services.get(i).key().equals(key)) {
        return i;
      }
    }
    return -1;
  }

  private static void service(List<VarBind> values, MibSnapshot state, int serviceIndex) {
    if (serviceIndex < 0) {
      return;
    }
    Oid entry = MibRoots.CHECK.append(3, 1);
    Service service = state.daemon().services().get(serviceIndex);
    int type = VirtualServerMibTable.type(service);
    add(values, entry.append(2), MibValueConverter.number(type));
    switch (type) {
      case 3 -> add(values, entry.append(3), MibValueConverter.text(service.group()));
      case 1 -> add(values, entry.append(4), MibValueConverter.gauge(service.config().mark()));
      default -> {
        add(values, entry.append(5), MibValueConverter.family(service.config().address()));
        add(values, entry.append(6), SnmpValue.address(service.config().address()));
        add(values, entry.append(7), MibValueConverter.gauge(service.config().port()));
      }
    }
    add(
        values,
        entry.append(8),
        MibValueConverter.number(VirtualServerMibTable.protocol(service.config().protocol())));
  }

  private static void servers(List<VarBind> values, MibSnapshot state, int serviceIndex) {
    if (serviceIndex >= 0) {
      Oid entry = MibRoots.CHECK.append(3, 1);
      SnmpDataSource.ServiceState running = new VirtualServerMibRow(state, serviceIndex).running();
      long up =
          running == null
              ? 0
              : running.status().reals().stream().filter(real -> real.alive()).count();
      add(values, entry.append(21), MibValueConverter.gauge(up));
      add(
          values,
          entry.append(20),
          MibValueConverter.gauge(
              state.daemon().services().get(serviceIndex).config().realServers().size()));
    }
    values.add(router(state));
  }
}
