package dev.sluice.snmp.mib;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.Value;
import dev.sluice.snmp.agentx.VarBind;
import dev.sluice.snmp.subject.News;
import dev.sluice.snmp.subject.Subject;
import dev.sluice.snmp.subject.Subject.Service;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The notifications for news, with keepalived's objects in keepalived's order. */
public final class Notifications {
  private static final Oid TRAP = Oid.of(1, 3, 6, 1, 6, 3, 1, 1, 4, 1, 0);

  private Notifications() {}

  /** Those of one piece of news; with {@code enable_traps} alone there are any. */
  public static List<List<VarBind>> of(News news, State state) {
    GlobalDefs.Snmp wanted = state.now().shown();
    if (!wanted.traps()) {
      return List.of();
    }
    var all = new ArrayList<List<VarBind>>();
    switch (news) {
      case News.Instance(String name, News.Stage stage) -> {
        if (wanted.vrrp()) {
          all.add(instance(state, name, stage));
        }
        if (stage == News.Stage.MASTER) {
          all.addAll(newMaster(state, wanted, name));
        }
      }
      case News.Group(String name, News.Stage stage) -> {
        if (wanted.vrrp()) {
          all.add(
              List.of(
                  kind(Names.VRRP.then(10, 0, 1)),
                  new VarBind(Names.VRRP.then(1, 1, 2), Value.text(name)),
                  new VarBind(Names.VRRP.then(1, 1, 3), number(stage)),
                  router(state)));
        }
      }
      case News.Rejected rejected -> all.addAll(rejected(state, wanted, rejected));
      case News.Real real -> {
        if (wanted.checker()) {
          all.add(server(state, real));
        }
      }
      case News.Quorum quorum -> {
        if (wanted.checker()) {
          all.add(quorum(state, quorum));
        }
      }
    }
    return all;
  }

  private static VarBind kind(Oid notification) {
    return new VarBind(TRAP, new Value.Name(notification));
  }

  private static VarBind router(State state) {
    return new VarBind(Names.GLOBAL.then(2, 0), Value.text(state.routerId()));
  }

  private static Value number(News.Stage stage) {
    return Values.number(
        switch (stage) {
          case INIT -> 0;
          case BACKUP -> 1;
          case MASTER -> 2;
          case FAULT -> 3;
          case STOPPED -> 5;
          case DELETED -> 6;
        });
  }

  private static List<VarBind> instance(State state, String name, News.Stage stage) {
    VrrpInstance written =
        state.configuration().vrrpInstances().stream()
            .filter(i -> i.name().equals(name))
            .findFirst()
            .orElse(null);
    return List.of(
        kind(Names.VRRP.then(10, 0, 2)),
        new VarBind(Names.VRRP.then(3, 1, 2), Value.text(name)),
        new VarBind(Names.VRRP.then(3, 1, 4), number(stage)),
        new VarBind(
            Names.VRRP.then(3, 1, 5),
            written == null ? Values.number(1) : InstanceTables.initialState(written)),
        router(state));
  }

  /** What the RFCs' MIBs tell, too. */
  private static List<List<VarBind>> newMaster(State state, GlobalDefs.Snmp wanted, String name) {
    var all = new ArrayList<List<VarBind>>();
    for (Router r : Router.all(state, router -> router.written().name().equals(name))) {
      if (wanted.rfcV2() && r.isOfVersion2(name)) {
        all.add(
            List.of(
                kind(Names.RFC_2787.then(0, 1)),
                new VarBind(
                    Names.RFC_2787.then(1, 3, 1, 7).then(r.index()),
                    new Value.Address(r.primary()))));
      }
      if (wanted.rfcV3()) {
        all.add(
            List.of(
                kind(Names.RFC_6527.then(0, 1)),
                new VarBind(
                    Names.RFC_6527.then(1, 1, 1, 1, 3).then(r.longIndex()),
                    Value.address(r.primary())),
                new VarBind(
                    Names.RFC_6527.then(1, 2, 5, 1, 2).then(r.longIndex()),
                    Values.number(Rfc6527.masterReason(r)))));
      }
    }
    return all;
  }

  private static List<List<VarBind>> rejected(
      State state, GlobalDefs.Snmp wanted, News.Rejected news) {
    return switch (news.flaw()) {
      case AUTH_INVALID_TYPE -> authentication(state, wanted, news, 1);
      case AUTH_TYPE_MISMATCH -> authentication(state, wanted, news, 2);
      case AUTH_FAILURE -> authentication(state, wanted, news, 3);
      case TTL -> protocol(state, wanted, news, 1);
      case VERSION -> protocol(state, wanted, news, 2);
      case CHECKSUM -> protocol(state, wanted, news, 3);
    };
  }

  private static List<List<VarBind>> authentication(
      State state, GlobalDefs.Snmp wanted, News.Rejected news, int error) {
    Oid objects = Names.RFC_2787.then(1);
    return Router.all(state, r -> wanted.rfcV2() && r.isOfVersion2(news.instance())).stream()
        .map(r ->
            List.of(
                kind(Names.RFC_2787.then(0, 2)),
                new VarBind(objects.then(5).then(r.index()), new Value.Address(news.sender())),
                new VarBind(objects.then(6).then(r.index()), Values.number(error))))
        .toList();
  }

  private static List<List<VarBind>> protocol(
      State state, GlobalDefs.Snmp wanted, News.Rejected news, int error) {
    Oid reason = Names.RFC_6527.then(1, 2, 5, 1, 6);
    return Router.all(state, r -> wanted.rfcV3() && r.written().name().equals(news.instance()))
        .stream()
        .map(r ->
            List.of(
                kind(Names.RFC_6527.then(0, 2)),
                new VarBind(reason.then(r.longIndex()), Values.number(error))))
        .toList();
  }

  private static List<VarBind> server(State state, News.Real news) {
    var values = new ArrayList<VarBind>();
    Oid entry = Names.CHECK.then(4, 1);
    values.add(kind(Names.CHECK.then(5, 0, 1)));
    add(values, entry.then(3), Values.family(news.real().address()));
    add(values, entry.then(4), Value.address(news.real().address()));
    add(values, entry.then(5), Values.gauge(news.real().port()));
    add(values, entry.then(6), Value.truth(news.alive()));
    int place = place(state, news.service());
    service(values, state, place);
    servers(values, state, place);
    return values;
  }

  private static List<VarBind> quorum(State state, News.Quorum news) {
    var values = new ArrayList<VarBind>();
    Oid entry = Names.CHECK.then(3, 1);
    values.add(kind(Names.CHECK.then(5, 0, 2)));
    int place = place(state, news.service());
    service(values, state, place);
    add(values, entry.then(23), Values.number(news.ends() ? 3 : news.met() ? 1 : 2));
    if (place >= 0) {
      add(
          values,
          entry.then(22),
          Values.gauge(state.now().services().get(place).config().pool().quorum()));
    }
    servers(values, state, place);
    return values;
  }

  private static void add(List<VarBind> to, Oid name, @Nullable Value value) {
    if (value != null) {
      to.add(new VarBind(name, value));
    }
  }

  /** Where a service is among all; -1: it is gone. */
  private static int place(State state, VirtualServer.Key key) {
    List<Service> services = state.now().services();
    for (int i = 0; i < services.size(); i++) {
      if (services.get(i).key().equals(key)) {
        return i;
      }
    }
    return -1;
  }

  private static void service(List<VarBind> values, State state, int place) {
    if (place < 0) {
      return;
    }
    Oid entry = Names.CHECK.then(3, 1);
    Service service = state.now().services().get(place);
    int type = ServiceTable.type(service);
    add(values, entry.then(2), Values.number(type));
    switch (type) {
      case 3 -> add(values, entry.then(3), Values.text(service.group()));
      case 1 -> add(values, entry.then(4), Values.gauge(service.config().mark()));
      default -> {
        add(values, entry.then(5), Values.family(service.config().address()));
        add(values, entry.then(6), Value.address(service.config().address()));
        add(values, entry.then(7), Values.gauge(service.config().port()));
      }
    }
    add(values, entry.then(8), Values.number(ServiceTable.protocol(service.config().protocol())));
  }

  private static void servers(List<VarBind> values, State state, int place) {
    if (place >= 0) {
      Oid entry = Names.CHECK.then(3, 1);
      Subject.ServiceState running = new ServiceRow(state, place).running();
      long up =
          running == null
              ? 0
              : running.status().reals().stream().filter(real -> real.alive()).count();
      add(values, entry.then(21), Values.gauge(up));
      add(
          values,
          entry.then(20),
          Values.gauge(state.now().services().get(place).config().realServers().size()));
    }
    values.add(router(state));
  }
}
