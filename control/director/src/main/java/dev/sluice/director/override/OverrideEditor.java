package dev.sluice.director.override;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceChange.Then;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.SharedChange.Aspect;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies an operator's changes (set, drain, maintenance, undrain, add, remove and reset) to the
 * {@link RuntimeOverrides}, which take precedence over the configuration file, and returns the new
 * overrides.
 *
 * <p>A change selects services and servers by name or address; see {@link ServiceSelectors}. If a
 * change cannot be made, an {@link IllegalArgumentException} says why and what to do, and none of
 * the changes takes effect. Blocks of client networks are left to {@link ClientBlockEditor}.
 *
 * <p>The static entry points are pure functions. An instance only holds the working copy for one
 * call.
 */
public final class OverrideEditor {
  /** The maximum number of overrides. Any more belong in the configuration file. */
  private static final int MAX_OVERRIDES = 10_000;

  /** A server in more services than this gets a {@link CompactDrain}. */
  static final int MANY_SERVICES = 100;

  /**
   * An undrain or reset of more targets than this only ends the overrides that exist. Otherwise its
   * tombstones would displace those that the peers still need.
   */
  static final int MAX_BLIND_TARGETS = 1_000;

  private final Map<VirtualServer.Key, VirtualServer> baseServices;

  /**
   * Parses the text of a {@code virtual_server} configuration block, with which a service is added.
   */
  private final Function<String, VirtualServer> blockParser;

  private final Instant now;

  /**
   * The listener for each edited service and server. The server is null if the service itself is
   * edited.
   */
  private BiConsumer<VirtualServer.Key, @Nullable String> edited = (_, _) -> {};

  /** The overrides, by the IDs of their service and server. */
  private final Map<String, ServiceOverride> overrides = new LinkedHashMap<>();

  private final Map<VirtualServer.Key, VirtualServer> added;

  /** The blocked client networks, which are passed through unchanged. */
  private final ClientBlocks blocks;

  private CompactDrains compact;

  /** Whether every director that is to get the changes knows compact drains. */
  private boolean compactIsKnown = true;

  private OverrideEditor(
      RuntimeOverrides before,
      Map<VirtualServer.Key, VirtualServer> baseServices,
      Function<String, VirtualServer> blockParser,
      Instant now) {
    this.baseServices = baseServices;
    this.blockParser = blockParser;
    this.now = now.truncatedTo(ChronoUnit.SECONDS);
    before.all().forEach(o -> overrides.put(mapKey(o.service(), o.real()), o));
    this.added = new HashMap<>(before.added());
    this.blocks = before.blocks();
    this.compact = before.compact();
  }

  /**
   * Returns the overrides after these changes.
   *
   * @param baseServices the services without overrides
   * @param blockParser parses the {@code virtual_server} block of an added service, and throws an
   *     {@link IllegalArgumentException} if it is invalid
   */
  public static RuntimeOverrides apply(
      RuntimeOverrides before,
      List<ServiceChange> changes,
      Map<VirtualServer.Key, VirtualServer> baseServices,
      Function<String, VirtualServer> blockParser,
      Instant now) {
    return apply(before, changes, baseServices, blockParser, now, true, (_, _) -> {});
  }

  /**
   * Returns the overrides after these changes, and calls the listener for each service and server
   * that is edited.
   */
  static RuntimeOverrides apply(
      RuntimeOverrides before,
      List<ServiceChange> changes,
      Map<VirtualServer.Key, VirtualServer> baseServices,
      Function<String, VirtualServer> blockParser,
      Instant now,
      boolean compactIsKnown,
      BiConsumer<VirtualServer.Key, @Nullable String> listener) {
    var editor = new OverrideEditor(before, baseServices, blockParser, now);
    editor.edited = listener;
    editor.compactIsKnown = compactIsKnown;
    changes.forEach(editor::apply);
    return editor.result();
  }

  private static String mapKey(String service, @Nullable String real) {
    return service + " " + real;
  }

  private RuntimeOverrides result() {
    return new RuntimeOverrides(List.copyOf(overrides.values()), added, blocks, compact);
  }

  private Map<VirtualServer.Key, VirtualServer> running() {
    return result().applyExceptCompact(baseServices, now);
  }

  private void apply(ServiceChange change) {
    if (change.operation() == null) {
      throw new IllegalArgumentException(
          "a change needs an 'operation': set, drain, maintenance, undrain, add, remove or reset");
    }
    boolean named = change.service() != null || change.real() != null;
    if (!named && change.operation() != Operation.ADD && change.operation() != Operation.RESET) {
      // Require a selector, so that a misspelled field name does not select every server.
      throw new IllegalArgumentException(
          change.operation().wireName()
              + ": which server or service? Give 'real', 'service' or both");
    }
    switch (change.operation()) {
      case SET -> {
        int weight = requireWeight(change.weight(), "set: the weight is missing");
        editSelectedServers(change, o -> withWeight(o, weight));
      }
      case DRAIN -> {
        Long seconds = change.deadlineSeconds();
        // "then" says what happens at the deadline to the remaining connections: they are kept,
        // reset or dropped.
        Then then = change.then() == null ? Then.KEEP : change.then();
        if (seconds != null && seconds <= 0) {
          throw new IllegalArgumentException(
              "a deadline must be at least one second, not " + seconds);
        }
        String deadline = seconds == null ? null : now.plusSeconds(seconds).toString();
        takeOut(
            change,
            o ->
                OverrideFactory.edited(
                        now, o, o.weight(), "drain", deadline, deadline == null ? null : then)
                    .withLastResort(change.lastResort() != null));
      }
      case MAINTENANCE ->
          takeOut(
              change,
              o ->
                  OverrideFactory.edited(
                      now, o, o.weight(), "maintenance", /* deadline= */ null, /* then= */ null));
      case UNDRAIN -> {
        editAdminState(change, this::undrained);
        if (change.real() == null) {
          editSelectedServers(change, this::undrained);
        }
        compact = compact.without(change, this::running);
      }
      case ADD -> add(change);
      case REMOVE -> remove(change);
      case RESET -> reset(change);
      case BLOCK, UNBLOCK -> throw new IllegalStateException("that is for ClientBlockEditor");
    }
  }

  private static int requireWeight(@Nullable Integer weight, String missingMessage) {
    if (weight == null) {
      throw new IllegalArgumentException(missingMessage);
    }
    if (weight < 0) {
      throw new IllegalArgumentException("a weight must be 0 or more, not " + weight);
    }
    return weight;
  }

  private ServiceOverride withWeight(ServiceOverride o, @Nullable Integer weight) {
    return OverrideFactory.edited(now, o, weight, o.admin(), o.deadline(), o.then())
        .withWeight(weight, null);
  }

  private ServiceOverride undrained(ServiceOverride o) {
    return OverrideFactory.edited(
        now, o, o.weight(), /* admin= */ null, /* deadline= */ null, /* then= */ null);
  }

  /**
   * Makes a drain or maintenance. It is compact if the server is in many services, or if an
   * override for each of them does not fit. A peer with 0.4.0 only applies the latter, so they are
   * preferred while a peer may have that release.
   */
  private void takeOut(ServiceChange change, UnaryOperator<ServiceOverride> edit) {
    List<ServerInService> selected =
        CompactDrains.isDrainInAllServices(change)
            ? ServerInService.selectedBy(change, running())
            : List.of();
    long more = selected.stream().filter(member -> overrideOf(member) == null).count();
    boolean isCompact =
        compact.holds(change)
            || (selected.size() > MANY_SERVICES && compactIsKnown)
            || (more > 0 && overrides.size() + more > MAX_OVERRIDES);
    if (selected.isEmpty()) {
      editAdminState(change, edit);
      return;
    }
    if (!isCompact) {
      selected.forEach(member -> edit(member, edit));
      return;
    }
    ServiceOverride state = edit.apply(OverrideFactory.empty("", null, now));
    List<CompactDrain> drains = CompactDrain.of(CompactDrain.items(change, running()), state);
    compact = compact.without(change, this::running).with(drains);
    // A server's own drain takes precedence, so it must get the new state too.
    selected.stream().filter(this::hasOwnDrain).forEach(member -> edit(member, edit));
  }

  private @Nullable ServiceOverride overrideOf(ServerInService member) {
    return overrides.isEmpty()
        ? null
        : overrides.get(
            mapKey(member.service().toString(), ServiceSelectors.serverId(member.server())));
  }

  private boolean hasOwnDrain(ServerInService member) {
    return OverrideValueCodec.encode(overrideOf(member), Aspect.ADMIN) != null;
  }

  /**
   * Changes the drain state of the selected servers or, if no server is named, of the selected
   * services as a whole. A service's state also applies to servers that the file gets later. A
   * single server cannot be undrained while its whole service is drained.
   */
  private void editAdminState(ServiceChange change, UnaryOperator<ServiceOverride> edit) {
    if (change.real() == null) {
      selectServices(change.service()).forEach(service -> edit(service.key(), null, edit));
      return;
    }
    for (ServiceOverride o :
        change.operation() == Operation.UNDRAIN ? overrides.values() : Set.<ServiceOverride>of()) {
      if (o.real() == null && o.admin() != null && selectsServerOf(change, o)) {
        String service = ServiceSelectors.label(selectServices(o.service()).getFirst());
        throw new IllegalArgumentException(
            "all of " + service + " is drained: 'sluice undrain service " + o.service() + "'");
      }
    }
    editSelectedServers(change, edit);
  }

  private boolean selectsServerOf(ServiceChange change, ServiceOverride o) {
    VirtualServer.Key key = ServiceSelectors.parseServiceId(o.service());
    VirtualServer service = running().get(key);
    return (change.service() == null || matchesService(change.service(), key))
        && service != null
        && service.realServers().stream()
            .anyMatch(r -> ServiceSelectors.matches(String.valueOf(change.real()), r));
  }

  /** Edits the override of every server that the change selects, and throws if there is none. */
  private void editSelectedServers(ServiceChange change, UnaryOperator<ServiceOverride> edit) {
    String real = change.real();
    var matches = new ArrayList<ServerInService>();
    ServiceSelectors.forEachServer(
        selectServices(change.service()),
        real,
        (service, server) -> matches.add(new ServerInService(service.key(), server)));
    if (change.operation() == Operation.UNDRAIN && matches.size() > MAX_BLIND_TARGETS) {
      // The first server always stays, so that the peers have a change to confirm. Whole servers
      // stay, because the undrain of a server in all its services is a single shared change.
      Set<String> servers =
          Stream.concat(matches.stream().limit(1), matches.stream().filter(this::hasOwnDrain))
              .map(member -> ServiceSelectors.serverId(member.server()))
              .collect(Collectors.toSet());
      matches.removeIf(member -> !servers.contains(ServiceSelectors.serverId(member.server())));
    }
    matches.forEach(member -> edit(member, edit));
    if (matches.isEmpty()) {
      throw new IllegalArgumentException(
          real == null
              ? change.service() + " has no real server"
              : "there is no real server '" + real + "'" + inServiceSuffix(change.service()));
    }
  }

  private static String inServiceSuffix(@Nullable String service) {
    return service == null ? "" : " in " + service;
  }

  /**
   * Returns the running services that match the name, or all of them if the name is null. Throws if
   * there is none.
   */
  private List<VirtualServer> selectServices(@Nullable String name) {
    Map<VirtualServer.Key, VirtualServer> running = running();
    List<VirtualServer> services =
        name == null ? List.copyOf(running.values()) : ServiceSelectors.findServices(running, name);
    if (services.isEmpty()) {
      throw new IllegalArgumentException(
          name == null
              ? "there is no service yet"
              : "there is no service '"
                  + name
                  + "'; use the first address of a group, and ipvsadm for services that it created");
    }
    return services;
  }

  private VirtualServer selectOneService(ServiceChange change) {
    if (change.service() == null) {
      throw new IllegalArgumentException(change.operation().wireName() + ": 'service' is missing");
    }
    List<VirtualServer> services = selectServices(change.service());
    if (services.size() > 1) {
      throw new IllegalArgumentException(
          change.service()
              + " matches several services: give one with its address, port and protocol, such as "
              + services.getFirst().key());
    }
    return services.getFirst();
  }

  private void edit(ServerInService member, UnaryOperator<ServiceOverride> update) {
    edit(member.service(), ServiceSelectors.serverId(member.server()), update);
  }

  /**
   * Replaces or creates the override of a service or server. An override that no longer overrides
   * anything is removed.
   */
  private void edit(
      VirtualServer.Key key, @Nullable String real, UnaryOperator<ServiceOverride> update) {
    edited.accept(key, real);
    String service = key.toString();
    String name = mapKey(service, real);
    ServiceOverride before = overrides.get(name);
    ServiceOverride next =
        update.apply(before != null ? before : OverrideFactory.empty(service, real, now));
    if (next.weight() == null && next.admin() == null && !next.added() && !next.removed()) {
      overrides.remove(name);
      return;
    }
    if (before == null && overrides.size() >= MAX_OVERRIDES) {
      throw new IllegalArgumentException(
          "this command would make more than "
              + MAX_OVERRIDES
              + " runtime overrides, one for each server in each service: make the change in the"
              + " configuration file, name fewer services with --service, or 'sluice reset' other"
              + " overrides. A drain without --service has no such limit");
    }
    overrides.put(
        name,
        before != null && next.added() && next.name() == null ? next.named(before.name()) : next);
  }

  private void add(ServiceChange change) {
    String block = change.block();
    if (change.real() == null) {
      if (block == null) {
        throw new IllegalArgumentException("add: which server, or which virtual_server block?");
      }
      Map<VirtualServer.Key, VirtualServer> running = running();
      VirtualServer service = blockParser.apply(block);
      if (running.containsKey(service.key())) {
        throw new IllegalArgumentException(
            "the service "
                + ServiceSelectors.label(running.get(service.key()))
                + " already exists: remove it first, or change its servers");
      }
      AddedServerValidator.requireUnicast(service);
      added.put(service.key(), service);
      edit(service.key(), null, o -> OverrideFactory.addedService(o.service(), block, now));
      return;
    }
    VirtualServer service = selectOneService(change);
    InetSocketAddress endpoint =
        AddedServerValidator.resolveAddress(change.real(), service, baseServiceOf(service.key()));
    String name = Addresses.endpoint(endpoint.getAddress(), endpoint.getPort());
    for (RealServer other : service.realServers()) {
      if (ServiceSelectors.serverId(other).equals(name)) {
        throw new IllegalArgumentException(
            ServiceSelectors.label(service)
                + " already has the real server "
                + ServiceSelectors.label(other));
      }
    }
    AddedServerValidator.requireAddable(
        Objects.requireNonNull(baseServiceOf(service.key())), endpoint);
    boolean configured = isConfigured(service.key(), name);
    Integer weight = change.weight() == null ? null : requireWeight(change.weight(), "");
    String label = AddedServerValidator.validateName(change.name(), endpoint, service, configured);
    String key = service.key().toString();
    ServiceOverride server =
        configured
            ? OverrideFactory.empty(key, name, now)
            : OverrideFactory.addedServer(key, name, now);
    edit(service.key(), name, _ -> withWeight(server, weight).named(label));
  }

  /**
   * Returns whether the configuration file, or the block that added the service, has this server.
   */
  private boolean isConfigured(VirtualServer.Key key, String real) {
    VirtualServer baseService = baseServiceOf(key);
    return baseService != null
        && baseService.realServers().stream()
            .anyMatch(r -> ServiceSelectors.serverId(r).equals(real));
  }

  private void remove(ServiceChange change) {
    String real = change.real();
    if (real == null) {
      VirtualServer.Key key = selectOneService(change).key();
      overrides.values().removeIf(o -> o.service().equals(key.toString()));
      added.remove(key);
      if (baseServices.containsKey(key)) {
        edit(key, null, o -> OverrideFactory.removed(o.service(), o.real(), now));
      }
      return;
    }
    var matches = new ArrayList<Runnable>();
    ServiceSelectors.forEachServer(
        selectServices(change.service()),
        real,
        (service, server) ->
            matches.add(() -> removeServer(service.key(), ServiceSelectors.serverId(server))));
    if (matches.isEmpty()) {
      throw new IllegalArgumentException(
          "there is no real server '" + real + "'" + inServiceSuffix(change.service()));
    }
    matches.forEach(Runnable::run);
  }

  private void removeServer(VirtualServer.Key key, String real) {
    edit(
        key,
        real,
        o ->
            isConfigured(key, real)
                ? OverrideFactory.removed(o.service(), real, now)
                : OverrideFactory.empty(o.service(), real, now));
  }

  private void reset(ServiceChange change) {
    String service = change.service();
    String real = change.real();
    Predicate<ServiceOverride> selected =
        o ->
            (service == null
                    || matchesService(service, ServiceSelectors.parseServiceId(o.service())))
                && (real == null
                    || ServiceSelectors.matches(
                        real, o, baseServiceOf(ServiceSelectors.parseServiceId(o.service()))));
    CompactDrains before = compact;
    compact = compact.without(change, this::running);
    boolean matches = overrides.values().removeIf(selected) || !compact.equals(before);
    if (!matches && (service != null || real != null)) {
      throw new IllegalArgumentException(
          "there is no runtime override for "
              + (real == null ? service : real + inServiceSuffix(service))
              + ": the configuration file applies");
    }
    added
        .keySet()
        .removeIf(key ->
            overrides.values().stream()
                .noneMatch(o -> o.block() != null && o.service().equals(key.toString())));
  }

  /**
   * Returns a service as the configuration file or an added block defines it, or null if neither
   * does.
   */
  private @Nullable VirtualServer baseServiceOf(VirtualServer.Key key) {
    return added.getOrDefault(key, baseServices.get(key));
  }

  private boolean matchesService(String selector, VirtualServer.Key key) {
    VirtualServer baseService = baseServiceOf(key);
    return ServiceSelectors.matches(selector, key)
        || (baseService != null && selector.equals(baseService.name()));
  }
}
