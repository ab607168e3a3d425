package dev.sluice.director.drift;

import dev.sluice.api.config.DriftAnswer.Difference;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.catalog.ServiceSourceMerger;
import dev.sluice.director.override.CompactDrain;
import dev.sluice.director.override.CompactDrains;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.ServiceDigests.Setting;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Compares the drain state of real servers with directors of other sites (data centers), to find a
 * server that is drained at one site but in service at another.
 *
 * <p>Different sites may have different services, so they compare only whether a server that both
 * have is drained or in maintenance. Each director sends a list with its own drained servers, plus
 * its local state of the servers that the other sites list as drained. {@link DriftDetector} calls
 * this class on the core thread.
 */
final class CrossSiteDrainComparer {
  private static final String IN_SERVICE = "in service";

  private final ServiceSourceMerger sources;

  CrossSiteDrainComparer(ServiceSourceMerger sources) {
    this.sources = sources;
  }

  private record ServerRef(String service, String real) {
    static ServerRef of(Setting setting) {
      return new ServerRef(setting.service(), setting.real());
    }
  }

  /**
   * Returns the list to send to the other sites, given the entries of their lists. The list reuses
   * the format in which service settings are compared: each entry has the keyword {@code
   * real_server}, and the server's drain state as its value.
   */
  List<Setting> buildList(List<Setting> remote) {
    Map<ServerRef, String> localStates = localDrainStates(remote);
    Set<ServerRef> servers = new LinkedHashSet<>(localStates.keySet());
    remote.stream()
        .filter(s -> !s.value().equals(IN_SERVICE))
        .map(ServerRef::of)
        .forEach(servers::add);
    return filterConfigured(servers).stream()
        .map(p ->
            new Setting(
                p.service,
                p.real,
                NormalizedServiceSettings.SERVER,
                localStates.getOrDefault(p, IN_SERVICE)))
        .toList();
  }

  /** Returns the servers in a peer's list that this director also has, but in another state. */
  List<Difference> differences(List<Setting> remote) {
    Map<ServerRef, String> localStates = localDrainStates(remote);
    List<Setting> differing =
        remote.stream()
            .filter(s -> !s.value().equals(localStates.getOrDefault(ServerRef.of(s), IN_SERVICE)))
            .toList();
    Set<ServerRef> present =
        new HashSet<>(filterConfigured(differing.stream().map(ServerRef::of).toList()));
    return differing.stream()
        .filter(s -> present.contains(ServerRef.of(s)))
        .map(s ->
            new Difference(
                s.service(),
                s.real(),
                NormalizedServiceSettings.SERVER,
                localStates.getOrDefault(ServerRef.of(s), IN_SERVICE),
                s.value()))
        .toList();
  }

  /**
   * Returns the state of each server that is drained or in maintenance here. A drain of a whole
   * service is left out, because it applies only within its site. A compact drain is only included
   * for the servers that a peer has listed, because it may cover thousands of services.
   */
  private Map<ServerRef, String> localDrainStates(List<Setting> remote) {
    Map<ServerRef, String> states = new LinkedHashMap<>();
    CompactDrains compact = sources.overrides().compact();
    if (!compact.isEmpty() && !remote.isEmpty()) {
      Set<ServerRef> listed =
          remote.stream()
              .filter(s -> !s.value().equals(IN_SERVICE))
              .map(ServerRef::of)
              .collect(Collectors.toSet());
      Set<String> services = listed.stream().map(ServerRef::service).collect(Collectors.toSet());
      for (VirtualServer service : sources.plan().pools().values()) {
        String name = service.key().toString();
        for (RealServer real :
            services.contains(name) ? service.realServers() : List.<RealServer>of()) {
          CompactDrain drain = compact.find(service.key(), real);
          var ref = new ServerRef(name, Addresses.endpoint(real.address(), real.port()));
          if (drain != null && listed.contains(ref)) {
            states.put(ref, describe(drain.override()));
          }
        }
      }
    }
    for (ServiceOverride override : sources.overrides().all()) {
      if (override.real() != null && override.admin() != null) {
        states.put(new ServerRef(override.service(), override.real()), describe(override));
      }
    }
    return states;
  }

  private static String describe(ServiceOverride drain) {
    return "maintenance".equals(drain.admin()) ? "in maintenance" : "drained";
  }

  /** Returns those of the given servers that this director has. */
  private List<ServerRef> filterConfigured(Collection<ServerRef> servers) {
    if (servers.isEmpty()) {
      return List.of();
    }
    Set<String> services = servers.stream().map(ServerRef::service).collect(Collectors.toSet());
    Set<ServerRef> configured = new HashSet<>();
    // pools() has the configured virtual servers, that is, the services.
    for (VirtualServer service : sources.plan().pools().values()) {
      String name = service.key().toString();
      if (services.contains(name)) {
        service
            .realServers()
            .forEach(real ->
                configured.add(
                    new ServerRef(name, Addresses.endpoint(real.address(), real.port()))));
      }
    }
    return servers.stream().filter(configured::contains).toList();
  }
}
