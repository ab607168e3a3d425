package dev.sluice.director.drift;

import dev.sluice.api.config.DriftAnswer.Difference;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.catalog.ServiceSources;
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
 * What directors of different sites compare: whether a server that both have is drained or in
 * maintenance. Each lists its own such servers, and how it has those that the others list.
 */
final class SiteDrains {
  private static final String ACTIVE = "in service";

  private final ServiceSources sources;

  SiteDrains(ServiceSources sources) {
    this.sources = sources;
  }

  private record Place(String service, String real) {
    static Place of(Setting setting) {
      return new Place(setting.service(), setting.real());
    }
  }

  /** Our list, given those of the other sites. */
  List<Setting> listed(List<Setting> theirs) {
    Map<Place, String> own = own();
    Set<Place> places = new LinkedHashSet<>(own.keySet());
    theirs.stream().filter(s -> !s.value().equals(ACTIVE)).map(Place::of).forEach(places::add);
    return present(places).stream()
        .map(p ->
            new Setting(p.service, p.real, ComparedService.SERVER, own.getOrDefault(p, ACTIVE)))
        .toList();
  }

  /** The servers of a peer's list that are in another state here. */
  List<Difference> differences(List<Setting> theirs) {
    Map<Place, String> own = own();
    List<Setting> others =
        theirs.stream()
            .filter(s -> !s.value().equals(own.getOrDefault(Place.of(s), ACTIVE)))
            .toList();
    Set<Place> present = new HashSet<>(present(others.stream().map(Place::of).toList()));
    return others.stream()
        .filter(s -> present.contains(Place.of(s)))
        .map(s ->
            new Difference(
                s.service(),
                s.real(),
                ComparedService.SERVER,
                own.getOrDefault(Place.of(s), ACTIVE),
                s.value()))
        .toList();
  }

  /** The drain of a whole service stays within its site. */
  private Map<Place, String> own() {
    Map<Place, String> states = new LinkedHashMap<>();
    for (ServiceOverride override : sources.overrides().all()) {
      if (override.real() != null && override.admin() != null) {
        states.put(
            new Place(override.service(), override.real()),
            override.admin().equals("maintenance") ? "in maintenance" : "drained");
      }
    }
    return states;
  }

  /** Those of some servers that this director has. */
  private List<Place> present(Collection<Place> places) {
    if (places.isEmpty()) {
      return List.of();
    }
    Set<String> services = places.stream().map(Place::service).collect(Collectors.toSet());
    Set<Place> here = new HashSet<>();
    for (VirtualServer service : sources.plan().pools().values()) {
      String name = service.key().toString();
      if (services.contains(name)) {
        service
            .realServers()
            .forEach(
                real -> here.add(new Place(name, Addresses.endpoint(real.address(), real.port()))));
      }
    }
    return places.stream().filter(here::contains).toList();
  }
}
