package dev.sluice.director.override;

import dev.sluice.api.override.ServiceChange.Then;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.ServerNotification;
import dev.sluice.config.model.service.VirtualServer;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Everything that holds over the configuration file: an immutable value. {@link OverrideEditor}
 * makes the next one.
 *
 * @param all in the order in which their objects were first changed
 * @param added the services of the added {@code virtual_server} blocks
 * @param blocks the blocked clients
 */
public record Overrides(
    List<ServiceOverride> all, Map<VirtualServer.Key, VirtualServer> added, ClientBlocks blocks) {
  /** Everything is as the file says. */
  public static final Overrides NONE = new Overrides(List.of(), Map.of(), ClientBlocks.NONE);

  public Overrides {
    all = List.copyOf(all);
    added = Map.copyOf(added);
  }

  /** Whether everything is as the file says. */
  public boolean isEmpty() {
    return all.isEmpty() && blocks.size() == 0;
  }

  /** With other blocked clients. */
  public Overrides with(ClientBlocks others) {
    return new Overrides(all, added, others);
  }

  /**
   * The services that are to run.
   *
   * @param file those of the file; one without an override is the same object afterwards
   */
  public Map<VirtualServer.Key, VirtualServer> over(
      Map<VirtualServer.Key, VirtualServer> file, Instant now) {
    if (all.isEmpty()) {
      return file;
    }
    var services = new LinkedHashMap<>(file);
    var changes = new LinkedHashMap<VirtualServer.Key, List<ServiceOverride>>();
    for (ServiceOverride o : all) {
      VirtualServer.Key key = ServiceNames.key(o.service());
      VirtualServer own = added.get(key);
      if (o.removed() && o.real() == null) {
        services.remove(key);
      } else if (o.real() == null && own != null) {
        services.put(key, own);
      }
      if (o.real() != null || o.admin() != null) {
        changes.computeIfAbsent(key, _ -> new ArrayList<>()).add(o);
      }
    }
    changes.forEach(
        (key, of) -> services.computeIfPresent(key, (_, service) -> changed(service, of, now)));
    return services;
  }

  /** The services of a file that these or other overrides are about: no others can differ. */
  public Map<VirtualServer.Key, VirtualServer> touched(
      Map<VirtualServer.Key, VirtualServer> file, Overrides others) {
    Set<VirtualServer.Key> keys = new HashSet<>();
    Stream.concat(all.stream(), others.all.stream())
        .map(ServiceOverride::service)
        .distinct()
        .forEach(service -> keys.add(ServiceNames.key(service)));
    var touched = new LinkedHashMap<VirtualServer.Key, VirtualServer>();
    file.forEach((key, service) -> {
      if (keys.contains(key)) {
        touched.put(key, service);
      }
    });
    return touched;
  }

  private static VirtualServer changed(
      VirtualServer service, List<ServiceOverride> overrides, Instant now) {
    var reals = new ArrayList<>(service.realServers());
    AdminState ofAll = null;
    Set<String> ownState = new HashSet<>();
    for (ServiceOverride o : overrides) {
      if (o.real() == null) {
        ofAll = admin(o, now);
        continue;
      }
      String name = o.real();
      int at = 0;
      while (at < reals.size() && !ServiceNames.of(reals.get(at)).equals(name)) {
        at++;
      }
      if (at == reals.size()) {
        if (!o.added()) {
          continue; // the file has dropped it, and may bring it back
        }
        reals.add(likeOthers(service, name).named(o.name()));
      }
      if (o.removed()) {
        reals.remove(at);
        continue;
      }
      RealServer real = reals.get(at);
      Integer weight = o.weight();
      if (weight != null) {
        real = real.overridden(weight);
      }
      AdminState admin = admin(o, now);
      if (admin != null) {
        reals.set(at, real.in(admin));
        ownState.add(name);
      } else {
        reals.set(at, real);
      }
    }
    if (ofAll != null) {
      AdminState each = ofAll;
      // Also those that Kubernetes drains: they would outlast a deadline.
      reals.replaceAll(
          r -> r.admin() != null && ownState.contains(ServiceNames.of(r)) ? r : r.in(each));
    }
    return service.with(reals);
  }

  /** A server that was added is configured as the first one of its service. */
  private static RealServer likeOthers(VirtualServer service, String name) {
    InetSocketAddress place = ServiceNames.endpoint(name, service.port());
    if (!service.realServers().isEmpty()) {
      return service.realServers().getFirst().like(place.getAddress(), place.getPort());
    }
    return new RealServer(
        place.getAddress(),
        place.getPort(),
        1,
        service.forwarding(),
        RealServer.Thresholds.none(),
        /* inhibitOnFailure= */ false,
        /* alpha= */ false,
        List.of(),
        List.of(),
        ServerNotification.byMail());
  }

  private static @Nullable AdminState admin(ServiceOverride o, Instant now) {
    String deadline = o.deadline();
    return switch (String.valueOf(o.admin())) {
      case "maintenance" -> AdminState.MAINTENANCE;
      case "drain" ->
          deadline == null || o.then() == Then.KEEP || now.isBefore(Instant.parse(deadline))
              ? AdminState.DRAIN
              : o.then() == Then.RESET ? AdminState.ENDED : AdminState.LEFT;
      default -> null;
    };
  }

  /**
   * Checks what was read from a file that anybody may have edited.
   *
   * @throws IllegalArgumentException when an override makes no sense
   */
  public static void check(ServiceOverride o) {
    VirtualServer.Key _ = ServiceNames.key(o.service());
    if (o.real() != null) {
      InetSocketAddress _ = ServiceNames.endpoint(o.real(), 0);
    }
    if (o.deadline() != null) {
      Instant _ = Instant.parse(o.deadline());
    }
    Instant _ = Instant.parse(o.since());
    if (o.admin() != null && !o.admin().equals("drain") && !o.admin().equals("maintenance")) {
      throw new IllegalArgumentException("unknown word '" + o.admin() + "'");
    }
  }

  /** Whether a file still has the object of an override, or the override brings its own. */
  public boolean concerns(ServiceOverride o, Map<VirtualServer.Key, VirtualServer> file) {
    VirtualServer.Key key = ServiceNames.key(o.service());
    VirtualServer service = added.containsKey(key) ? added.get(key) : file.get(key);
    return service != null
        && (o.real() == null
            || o.added()
            || service.realServers().stream().anyMatch(r -> ServiceNames.of(r).equals(o.real())));
  }

  /** For reports: the text of a block may have passwords. */
  public List<ServiceOverride> withoutBlocks() {
    return all.stream().map(ServiceOverride::withoutBlock).toList();
  }

  /** Without the overrides of objects that a file does not have. */
  public Overrides within(Map<VirtualServer.Key, VirtualServer> file) {
    return new Overrides(all.stream().filter(o -> concerns(o, file)).toList(), added, blocks);
  }

  /** The next moment at which a deadline changes something; null: none will. */
  public @Nullable Instant nextDeadline(Instant now) {
    return all.stream()
        .filter(o -> o.deadline() != null && o.then() != Then.KEEP)
        .map(o -> Instant.parse(o.deadline()))
        .filter(now::isBefore)
        .min(Instant::compareTo)
        .orElse(null);
  }
}
