package dev.sluice.director.override;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceChange.Then;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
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
import org.jspecify.annotations.Nullable;

/**
 * Works out the next {@link Overrides} for some changes, without side effects. One that cannot be
 * made is an {@link IllegalArgumentException}, whose message says why and what to do; then none
 * counts.
 */
public final class OverrideEditor {
  /** More of them belong into the file. */
  private static final int MOST = 10_000;

  private final Map<VirtualServer.Key, VirtualServer> file;
  private final Function<String, VirtualServer> reader;
  private final Instant now;
  private BiConsumer<VirtualServer.Key, @Nullable String> edited = (_, _) -> {};

  /** By the names of service and server. */
  private final Map<String, ServiceOverride> all = new LinkedHashMap<>();

  private final Map<VirtualServer.Key, VirtualServer> added;
  private final ClientBlocks blocks;

  private OverrideEditor(
      Overrides before,
      Map<VirtualServer.Key, VirtualServer> file,
      Function<String, VirtualServer> reader,
      Instant now) {
    this.file = file;
    this.reader = reader;
    this.now = now.truncatedTo(ChronoUnit.SECONDS);
    before.all().forEach(o -> all.put(name(o.service(), o.real()), o));
    this.added = new HashMap<>(before.added());
    this.blocks = before.blocks();
  }

  /**
   * The overrides after these changes.
   *
   * @param file the services of the file
   * @param reader reads {@code virtual_server} blocks; an {@link IllegalArgumentException} says
   *     what is wrong with them
   */
  public static Overrides change(
      Overrides before,
      List<ServiceChange> changes,
      Map<VirtualServer.Key, VirtualServer> file,
      Function<String, VirtualServer> reader,
      Instant now) {
    return change(before, changes, file, reader, now, (_, _) -> {});
  }

  /** The same; {@code edited} hears of each service and server that is edited. */
  static Overrides change(
      Overrides before,
      List<ServiceChange> changes,
      Map<VirtualServer.Key, VirtualServer> file,
      Function<String, VirtualServer> reader,
      Instant now,
      BiConsumer<VirtualServer.Key, @Nullable String> edited) {
    var editor = new OverrideEditor(before, file, reader, now);
    editor.edited = edited;
    changes.forEach(editor::change);
    return editor.result();
  }

  private static String name(String service, @Nullable String real) {
    return service + " " + real;
  }

  private Overrides result() {
    return new Overrides(List.copyOf(all.values()), added, blocks);
  }

  private void change(ServiceChange c) {
    if (c.operation() == null) {
      throw new IllegalArgumentException(
          "a change needs an 'operation': set, drain, maintenance, undrain, add, remove or reset");
    }
    boolean named = c.service() != null || c.real() != null;
    if (!named && c.operation() != Operation.ADD && c.operation() != Operation.RESET) {
      // A misspelt name of a field must not mean every server.
      throw new IllegalArgumentException(
          c.operation().word() + ": which server or service? Give 'real', 'service' or both");
    }
    switch (c.operation()) {
      case SET -> {
        int weight = weight(c.weight(), "set: the weight is missing");
        each(c, o -> withWeight(o, weight));
      }
      case DRAIN -> {
        Long seconds = c.deadlineSeconds();
        Then then = c.then() == null ? Then.KEEP : c.then();
        if (seconds != null && seconds <= 0) {
          throw new IllegalArgumentException(
              "a deadline must be at least one second, not " + seconds);
        }
        String deadline = seconds == null ? null : now.plusSeconds(seconds).toString();
        administer(
            c, o -> edited(o, o.weight(), "drain", deadline, deadline == null ? null : then));
      }
      case MAINTENANCE ->
          administer(
              c, o -> edited(o, o.weight(), "maintenance", /* deadline= */ null, /* then= */ null));
      case UNDRAIN -> {
        administer(c, this::undrained);
        if (c.real() == null) {
          each(c, this::undrained);
        }
      }
      case ADD -> add(c);
      case REMOVE -> remove(c);
      case RESET -> reset(c);
      case BLOCK, UNBLOCK -> throw new IllegalStateException("that is for BlockEditor");
    }
  }

  private static int weight(@Nullable Integer weight, String question) {
    if (weight == null) {
      throw new IllegalArgumentException(question);
    }
    if (weight < 0) {
      throw new IllegalArgumentException("a weight must be 0 or more, not " + weight);
    }
    return weight;
  }

  private ServiceOverride withWeight(ServiceOverride o, @Nullable Integer weight) {
    return edited(o, weight, o.admin(), o.deadline(), o.then());
  }

  private ServiceOverride undrained(ServiceOverride o) {
    return edited(o, o.weight(), /* admin= */ null, /* deadline= */ null, /* then= */ null);
  }

  private ServiceOverride edited(
      ServiceOverride o,
      @Nullable Integer weight,
      @Nullable String admin,
      @Nullable String deadline,
      @Nullable Then then) {
    return new ServiceOverride(
        o.service(),
        o.real(),
        weight,
        admin,
        now.toString(),
        deadline,
        then,
        o.added(),
        o.removed(),
        o.block());
  }

  /**
   * Changes a server, or a service as a whole: then it also holds for servers that the file gets
   * later.
   */
  private void administer(ServiceChange c, UnaryOperator<ServiceOverride> edit) {
    if (c.real() == null) {
      services(c.service()).forEach(service -> edit(service.key(), null, edit));
      return;
    }
    for (ServiceOverride o :
        c.operation() == Operation.UNDRAIN ? all.values() : Set.<ServiceOverride>of()) {
      if (o.real() == null && o.admin() != null && concerns(c, o)) {
        String service = ServiceNames.label(services(o.service()).getFirst());
        throw new IllegalArgumentException(
            "all of " + service + " is drained: 'sluice undrain service " + o.service() + "'");
      }
    }
    each(c, edit);
  }

  private boolean concerns(ServiceChange c, ServiceOverride o) {
    VirtualServer.Key key = ServiceNames.key(o.service());
    VirtualServer service = result().over(file, now).get(key);
    return (c.service() == null || meansService(c.service(), key))
        && service != null
        && service.realServers().stream()
            .anyMatch(r -> ServiceNames.means(String.valueOf(c.real()), r));
  }

  /** Changes every server that is meant. */
  private void each(ServiceChange c, UnaryOperator<ServiceOverride> edit) {
    String real = c.real();
    var found = new ArrayList<Runnable>();
    ServiceNames.forEachServer(
        services(c.service()),
        real,
        (service, server) -> found.add(() -> edit(service.key(), ServiceNames.of(server), edit)));
    found.forEach(Runnable::run);
    if (found.isEmpty()) {
      throw new IllegalArgumentException(
          real == null
              ? c.service() + " has no real server"
              : "there is no real server '" + real + "'" + in(c.service()));
    }
  }

  private static String in(@Nullable String service) {
    return service == null ? "" : " in " + service;
  }

  /** Those that are meant, as they run; null: all. */
  private List<VirtualServer> services(@Nullable String name) {
    Map<VirtualServer.Key, VirtualServer> running = result().over(file, now);
    List<VirtualServer> services =
        name == null ? List.copyOf(running.values()) : ServiceNames.services(running, name);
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

  private VirtualServer service(ServiceChange c) {
    if (c.service() == null) {
      throw new IllegalArgumentException(c.operation().word() + ": 'service' is missing");
    }
    List<VirtualServer> services = services(c.service());
    if (services.size() > 1) {
      throw new IllegalArgumentException(
          c.service()
              + " matches several services: give one with its address, port and protocol, such as "
              + services.getFirst().key());
    }
    return services.getFirst();
  }

  /** Replaces an override, or makes one; one that says nothing goes. */
  private void edit(
      VirtualServer.Key key, @Nullable String real, UnaryOperator<ServiceOverride> by) {
    edited.accept(key, real);
    String service = key.toString();
    String name = name(service, real);
    ServiceOverride before = all.get(name);
    ServiceOverride next =
        by.apply(before != null ? before : OverrideFactory.empty(service, real, now));
    if (next.weight() == null && next.admin() == null && !next.added() && !next.removed()) {
      all.remove(name);
      return;
    }
    if (before == null && all.size() >= MOST) {
      throw new IllegalArgumentException(
          "there are "
              + MOST
              + " runtime overrides: move some into the configuration file, and 'sluice reset'"
              + " them");
    }
    all.put(
        name,
        before != null && next.added() && next.name() == null ? next.named(before.name()) : next);
  }

  private void add(ServiceChange c) {
    String block = c.block();
    if (c.real() == null) {
      if (block == null) {
        throw new IllegalArgumentException("add: which server, or which virtual_server block?");
      }
      Map<VirtualServer.Key, VirtualServer> running = result().over(file, now);
      VirtualServer service = reader.apply(block);
      if (running.containsKey(service.key())) {
        throw new IllegalArgumentException(
            "the service "
                + ServiceNames.label(running.get(service.key()))
                + " already exists: remove it first, or change its servers");
      }
      ServerAddresses.requireUnicast(service);
      added.put(service.key(), service);
      edit(service.key(), null, o -> OverrideFactory.addedService(o.service(), block, now));
      return;
    }
    VirtualServer service = service(c);
    InetSocketAddress place = ServerAddresses.toAdd(c.real(), service, written(service.key()));
    String name = Addresses.endpoint(place.getAddress(), place.getPort());
    for (RealServer other : service.realServers()) {
      if (ServiceNames.of(other).equals(name)) {
        throw new IllegalArgumentException(
            ServiceNames.label(service)
                + " already has the real server "
                + ServiceNames.label(other));
      }
    }
    ServerAddresses.requireAddable(Objects.requireNonNull(written(service.key())), place);
    boolean written = isWritten(service.key(), name);
    Integer weight = c.weight() == null ? null : weight(c.weight(), "");
    String label = ServerAddresses.nameToAdd(c.name(), place, service, written);
    String key = service.key().toString();
    ServiceOverride server =
        written
            ? OverrideFactory.empty(key, name, now)
            : OverrideFactory.addedServer(key, name, now);
    edit(service.key(), name, _ -> withWeight(server, weight).named(label));
  }

  /** Whether the file, or the block that brought the service, has this server. */
  private boolean isWritten(VirtualServer.Key key, String real) {
    VirtualServer written = written(key);
    return written != null
        && written.realServers().stream().anyMatch(r -> ServiceNames.of(r).equals(real));
  }

  private void remove(ServiceChange c) {
    String real = c.real();
    if (real == null) {
      VirtualServer.Key key = service(c).key();
      all.values().removeIf(o -> o.service().equals(key.toString()));
      added.remove(key);
      if (file.containsKey(key)) {
        edit(key, null, o -> OverrideFactory.removed(o.service(), o.real(), now));
      }
      return;
    }
    var found = new ArrayList<Runnable>();
    ServiceNames.forEachServer(
        services(c.service()),
        real,
        (service, server) -> found.add(() -> removeServer(service.key(), ServiceNames.of(server))));
    if (found.isEmpty()) {
      throw new IllegalArgumentException(
          "there is no real server '" + real + "'" + in(c.service()));
    }
    found.forEach(Runnable::run);
  }

  private void removeServer(VirtualServer.Key key, String real) {
    edit(
        key,
        real,
        o ->
            isWritten(key, real)
                ? OverrideFactory.removed(o.service(), real, now)
                : OverrideFactory.empty(o.service(), real, now));
  }

  private void reset(ServiceChange c) {
    String service = c.service();
    String real = c.real();
    Predicate<ServiceOverride> meant =
        o ->
            (service == null || meansService(service, ServiceNames.key(o.service())))
                && (real == null
                    || ServiceNames.means(real, o, written(ServiceNames.key(o.service()))));
    boolean found = all.values().removeIf(meant);
    if (!found && (service != null || real != null)) {
      throw new IllegalArgumentException(
          "there is no runtime override for "
              + (real == null ? service : real + in(service))
              + ": the configuration file applies");
    }
    added
        .keySet()
        .removeIf(key ->
            all.values().stream()
                .noneMatch(o -> o.block() != null && o.service().equals(key.toString())));
  }

  /** A service as the file or an added block has it; null: neither does. */
  private @Nullable VirtualServer written(VirtualServer.Key key) {
    return added.getOrDefault(key, file.get(key));
  }

  private boolean meansService(String typed, VirtualServer.Key key) {
    VirtualServer written = written(key);
    return ServiceNames.means(typed, key) || (written != null && typed.equals(written.name()));
  }
}
