package dev.sluice.director.drift;

import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sync.ServiceDigests.Setting;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What has to be equal on all directors of a site, of one service. It leaves out what differs by
 * right: checks and their results, names, scripts, local addresses of full NAT. A change of what it
 * contains needs a new {@link ServiceDigests#FORMAT}.
 *
 * @param own the settings of the service itself
 */
record ComparedService(String name, Map<String, String> own, List<Server> servers) {
  static final String SERVICE = "virtual_server";
  static final String SERVER = "real_server";
  private static final String YES = "yes";

  /** A real server; {@code rest} is empty for most. */
  record Server(InetAddress address, int port, int weight, String rest) {}

  /** Of a virtual server with runtime overrides applied, and these of its servers. */
  static ComparedService of(VirtualServer service, List<RealServer> reals, ServicePlan plan) {
    Map<String, String> own = new HashMap<>();
    VirtualServer.Scheduling scheduling = service.scheduling();
    scheduling(ServiceTable.Scheduling.of(scheduling.scheduler(), scheduling.flags()), own);
    String method = method(service.forwarding());
    own.put("lb_kind", method);
    long persistence = scheduling.persistenceTimeout().toSeconds();
    int host = service.key().ipv6() ? 128 : 32;
    int prefix = scheduling.persistenceMask();
    persistence(persistence, prefix == 0 ? host : prefix, own);
    flag("ops", scheduling.onePacket(), own);
    own.put("quorum", Integer.toString(service.pool().quorum()));
    VirtualServer.SorryServer sorry = service.pool().sorryServer();
    if (sorry != null) {
      own.put("sorry_server", Addresses.endpoint(sorry.address(), sorry.port()));
    }
    service.limits().allow().forEach(net -> own.put("allow " + net, YES));
    service.limits().deny().forEach(net -> own.put("deny " + net, YES));
    for (VirtualServer.Key member : plan.members(service.key())) {
      if (!member.equals(service.key())) {
        own.put("group member " + member, YES);
      }
    }
    List<Server> servers = new ArrayList<>(reals.size());
    for (RealServer real : reals) {
      String its =
          real.forwarding().equals(service.forwarding()) ? method : method(real.forwarding());
      String rest = (its.equals(method) ? "" : ", " + its) + admin(real.admin());
      servers.add(new Server(real.address(), real.port(), real.weight(), rest));
    }
    return new ComparedService(service.key().toString(), own, servers);
  }

  /** Of a service that ipvsadm has made. */
  static ComparedService of(ServiceTable.Service service) {
    Map<String, String> own = new HashMap<>();
    scheduling(service.scheduling(), own);
    own.put("made by ipvsadm", YES);
    persistence(service.persistence().timeoutSeconds(), service.persistence().clientPrefix(), own);
    flag("ops", service.features().onePacket(), own);
    List<Server> servers = new ArrayList<>();
    for (ServiceTable.Real real : service.reals()) {
      String method = method(new Forwarding(real.method(), real.tunnel(), real.fullNat()));
      servers.add(
          new Server(real.key().address(), real.key().port(), real.weight(), ", " + method));
    }
    return new ComparedService(service.key().toString(), own, servers);
  }

  private static void scheduling(ServiceTable.Scheduling scheduling, Map<String, String> to) {
    to.put(
        "lb_algo",
        scheduling.name()
            + (scheduling.fallback() ? " with fallback" : "")
            + (scheduling.port() ? " with port" : ""));
  }

  private static void persistence(long seconds, int prefix, Map<String, String> to) {
    if (seconds != 0) {
      to.put("persistence_timeout", seconds + " by /" + prefix);
    }
  }

  private static void flag(String name, boolean set, Map<String, String> to) {
    if (set) {
      to.put(name, YES);
    }
  }

  private static String method(Forwarding forwarding) {
    Tunnel tunnel = forwarding.tunnel();
    FullNat.ClientAddress tells = forwarding.fullNat().tells();
    return switch (forwarding.method()) {
      case DR -> "DR";
      case NAT -> "NAT";
      case TUN -> "TUN " + word(tunnel.type()) + (tunnel.port() == 0 ? "" : " " + tunnel.port());
      case FULLNAT -> tells == FullNat.ClientAddress.HIDDEN ? "FNAT" : "FNAT " + word(tells);
    };
  }

  private static String admin(@Nullable AdminState state) {
    if (state == null) {
      return "";
    }
    return state == AdminState.DRAIN
        ? ", drained"
        : state == AdminState.MAINTENANCE ? ", in maintenance" : ", drained and " + word(state);
  }

  private static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  /** Equal exactly if the {@link #settings} are, in any order. It makes no text for a server. */
  long digest() {
    long sum = Digests.of(0, name);
    for (Map.Entry<String, String> setting : own.entrySet()) {
      sum += Digests.of(Digests.of(1, setting.getKey()), setting.getValue());
    }
    for (Server server : servers) {
      long place = Digests.of(server.port, server.address.getAddress());
      sum += Digests.of(place + server.weight, server.rest);
    }
    return Digests.of(sum, name);
  }

  /** All settings, for people. */
  List<Setting> settings() {
    List<Setting> all = new ArrayList<>();
    all.add(new Setting(name, "", SERVICE, "present"));
    own.forEach((setting, value) -> all.add(new Setting(name, "", setting, value)));
    for (Server server : servers) {
      String real = Addresses.endpoint(server.address, server.port);
      all.add(new Setting(name, real, SERVER, "weight " + server.weight + server.rest));
    }
    return all;
  }
}
