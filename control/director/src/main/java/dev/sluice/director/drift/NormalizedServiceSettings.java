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
 * The settings of one service that must be equal on all directors of a site, normalized to text.
 * Drift detection, which looks for unintended differences between directors, compares them with the
 * peers', first by {@link #digest} and on request by {@link #settings}.
 *
 * <p>Settings that may legitimately differ are left out: health checks and their results, names,
 * scripts, and the local addresses of full NAT. Any change to what is included needs a new {@link
 * ServiceDigests#FORMAT}.
 *
 * @param name the service's ID, such as {@code 192.0.2.10:80/tcp}
 * @param serviceSettings the settings of the service itself, by keyword
 * @param servers the real servers
 */
record NormalizedServiceSettings(
    String name, Map<String, String> serviceSettings, List<Server> servers) {
  static final String SERVICE = "virtual_server";
  static final String SERVER = "real_server";
  private static final String YES = "yes";

  /**
   * A real server as it is compared.
   *
   * @param details its forwarding method if that differs from the service's, and its drain state;
   *     empty for most servers
   */
  record Server(InetAddress address, int port, int weight, String details) {}

  /**
   * Normalizes a virtual server that has its runtime overrides applied, including only the given
   * real servers.
   */
  static NormalizedServiceSettings of(
      VirtualServer service, List<RealServer> reals, ServicePlan plan) {
    Map<String, String> settings = new HashMap<>();
    VirtualServer.Scheduling scheduling = service.scheduling();
    putScheduling(ServiceTable.Scheduling.of(scheduling.scheduler(), scheduling.flags()), settings);
    String method = describeMethod(service.forwarding());
    settings.put("lb_kind", method);
    long persistence = scheduling.persistenceTimeout().toSeconds();
    int hostPrefixLength = service.key().ipv6() ? 128 : 32;
    int prefix = scheduling.persistenceMask();
    putPersistence(persistence, prefix == 0 ? hostPrefixLength : prefix, settings);
    putFlag("ops", scheduling.onePacket(), settings);
    settings.put("quorum", Integer.toString(service.pool().quorum()));
    VirtualServer.SorryServer sorry = service.pool().sorryServer();
    if (sorry != null) {
      settings.put("sorry_server", Addresses.endpoint(sorry.address(), sorry.port()));
    }
    service.limits().allow().forEach(net -> settings.put("allow " + net, YES));
    service.limits().deny().forEach(net -> settings.put("deny " + net, YES));
    for (VirtualServer.Key member : plan.members(service.key())) {
      if (!member.equals(service.key())) {
        settings.put("group member " + member, YES);
      }
    }
    List<Server> servers = new ArrayList<>(reals.size());
    for (RealServer real : reals) {
      String serverMethod =
          real.forwarding().equals(service.forwarding())
              ? method
              : describeMethod(real.forwarding());
      String details =
          (serverMethod.equals(method) ? "" : ", " + serverMethod)
              + describeAdminState(real.admin());
      servers.add(new Server(real.address(), real.port(), real.weight(), details));
    }
    return new NormalizedServiceSettings(service.key().toString(), settings, servers);
  }

  /** Normalizes a service that was created with ipvsadm. */
  static NormalizedServiceSettings of(ServiceTable.Service service) {
    Map<String, String> settings = new HashMap<>();
    putScheduling(service.scheduling(), settings);
    settings.put("made by ipvsadm", YES);
    putPersistence(
        service.persistence().timeoutSeconds(), service.persistence().clientPrefix(), settings);
    putFlag("ops", service.features().onePacket(), settings);
    List<Server> servers = new ArrayList<>();
    for (ServiceTable.Real real : service.reals()) {
      String method = describeMethod(new Forwarding(real.method(), real.tunnel(), real.fullNat()));
      servers.add(
          new Server(real.key().address(), real.key().port(), real.weight(), ", " + method));
    }
    return new NormalizedServiceSettings(service.key().toString(), settings, servers);
  }

  private static void putScheduling(
      ServiceTable.Scheduling scheduling, Map<String, String> settings) {
    settings.put(
        "lb_algo",
        scheduling.name()
            + (scheduling.fallback() ? " with fallback" : "")
            + (scheduling.port() ? " with port" : ""));
  }

  private static void putPersistence(long seconds, int prefix, Map<String, String> settings) {
    if (seconds != 0) {
      settings.put("persistence_timeout", seconds + " by /" + prefix);
    }
  }

  private static void putFlag(String name, boolean set, Map<String, String> settings) {
    if (set) {
      settings.put(name, YES);
    }
  }

  private static String describeMethod(Forwarding forwarding) {
    Tunnel tunnel = forwarding.tunnel();
    // How a full-NAT server learns the client's address, if at all: by a PROXY header or by TOA.
    FullNat.ClientAddress clientAddress = forwarding.fullNat().tells();
    return switch (forwarding.method()) {
      case DR -> "DR";
      case NAT -> "NAT";
      case TUN ->
          "TUN " + lowerCaseName(tunnel.type()) + (tunnel.port() == 0 ? "" : " " + tunnel.port());
      case FULLNAT ->
          clientAddress == FullNat.ClientAddress.HIDDEN
              ? "FNAT"
              : "FNAT " + lowerCaseName(clientAddress);
    };
  }

  /**
   * Describes an operator's drain or maintenance of a server. After a drain's deadline, the text is
   * "drained and ended" if the connections are reset, and "drained and left" if the server has left
   * the data plane's table.
   */
  private static String describeAdminState(@Nullable AdminState state) {
    if (state == null) {
      return "";
    }
    return state == AdminState.DRAIN
        ? ", drained"
        : state == AdminState.MAINTENANCE
            ? ", in maintenance"
            : ", drained and " + lowerCaseName(state);
  }

  private static String lowerCaseName(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  /**
   * Returns a digest that is equal if the {@link #settings} are equal, in any order. For speed, it
   * builds no strings for the servers.
   */
  long digest() {
    long sum = DriftHasher.of(0, name);
    for (Map.Entry<String, String> setting : serviceSettings.entrySet()) {
      sum += DriftHasher.of(DriftHasher.of(1, setting.getKey()), setting.getValue());
    }
    for (Server server : servers) {
      long endpointDigest = DriftHasher.of(server.port, server.address.getAddress());
      sum += DriftHasher.of(endpointDigest + server.weight, server.details);
    }
    return DriftHasher.of(sum, name);
  }

  /** Returns all settings in a form that operators can read. */
  List<Setting> settings() {
    List<Setting> all = new ArrayList<>();
    all.add(new Setting(name, "", SERVICE, "present"));
    serviceSettings.forEach((setting, value) -> all.add(new Setting(name, "", setting, value)));
    for (Server server : servers) {
      String real = Addresses.endpoint(server.address, server.port);
      all.add(new Setting(name, real, SERVER, "weight " + server.weight + server.details));
    }
    return all;
  }
}
