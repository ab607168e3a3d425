package dev.sluice.director.manual;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsOutcome.Result;
import dev.sluice.api.ipvs.IpvsRules.Rule;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.config.model.service.ServiceMemory;
import dev.sluice.lvs.scheduler.SchedulerKind;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable table of the services that were created with ipvsadm, with their real servers, in
 * the order of creation.
 *
 * <p>It emulates the kernel's IPVS: applying a change returns either the next table, or the error
 * that the kernel would return. The services of the configuration file are not in this table, and
 * ipvsadm may not change them. The daemon holds the current table, stores it, and passes its
 * services to the director.
 */
public final class IpvsadmServiceTable {
  /** The scheduler names that are accepted besides those of {@link SchedulerKind}. */
  private static final Set<String> OTHER_SCHEDULERS = Set.of("none", "lblc", "lblcr");

  /** The persistence engines that are accepted. */
  private static final Set<String> ENGINES = Set.of("sip");

  private final Map<IpvsKey, Rule> rules;

  /**
   * The table after a change, and the outcome of the change. The table is unchanged if the change
   * was refused.
   */
  public record ChangeResult(IpvsadmServiceTable table, IpvsOutcome outcome) {}

  /** The table after several changes, and the outcome of each. */
  public record BatchResult(IpvsadmServiceTable table, List<IpvsOutcome> outcomes) {}

  /**
   * A validated change that has not been applied yet.
   *
   * @param mutation applies the change to a map of rules; null if there is nothing to do
   * @param rule the service after the change; null if it is unchanged or removed
   */
  private record Edit(
      IpvsOutcome outcome, @Nullable Consumer<Map<IpvsKey, Rule>> mutation, @Nullable Rule rule) {}

  private IpvsadmServiceTable(Map<IpvsKey, Rule> rules) {
    this.rules = rules;
  }

  /** Returns a table without services. */
  public static IpvsadmServiceTable empty() {
    return new IpvsadmServiceTable(new LinkedHashMap<>());
  }

  /**
   * Returns a table with these services. Of several services with the same key, the first is used.
   */
  public static IpvsadmServiceTable of(List<Rule> rules) {
    var map = new LinkedHashMap<IpvsKey, Rule>();
    rules.forEach(r -> map.putIfAbsent(r.service().key(), r));
    return new IpvsadmServiceTable(map);
  }

  /** Returns the services, the oldest first. */
  public List<Rule> rules() {
    return List.copyOf(rules.values());
  }

  /** Returns the estimated heap that these services need while they run. */
  public long heapBytes() {
    long servers = rules.values().stream().mapToLong(rule -> rule.servers().size()).sum();
    return ServiceMemory.unchecked(rules.size(), servers);
  }

  /** Returns the service with this key. */
  public Optional<Rule> rule(IpvsKey key) {
    return Optional.ofNullable(rules.get(key));
  }

  /**
   * Applies one change.
   *
   * @param isConfigured tests whether a service belongs to the configuration file
   */
  public ChangeResult apply(IpvsChange change, Predicate<IpvsKey> isConfigured) {
    BatchResult steps = apply(List.of(change), isConfigured, _ -> IpvsOutcome.DONE);
    return new ChangeResult(steps.table, steps.outcomes.getFirst());
  }

  /**
   * Applies several changes in order, each to the result of those before it. A refused change does
   * not stop the others.
   *
   * @param isConfigured tests whether a service belongs to the configuration file
   * @param checkSupport returns whether the data plane supports a changed service, as the outcome
   *     of the change
   */
  public BatchResult apply(
      List<IpvsChange> changes,
      Predicate<IpvsKey> isConfigured,
      Function<Rule, IpvsOutcome> checkSupport) {
    var next = new IpvsadmServiceTable(new LinkedHashMap<>(rules));
    boolean changed = false;
    var outcomes = new ArrayList<IpvsOutcome>();
    for (IpvsChange change : changes) {
      Edit edit = next.edit(change, isConfigured);
      IpvsOutcome outcome = edit.rule == null ? edit.outcome : checkSupport.apply(edit.rule);
      if (edit.mutation != null && outcome.done()) {
        edit.mutation.accept(next.rules);
        changed = true;
      }
      outcomes.add(outcome);
    }
    return new BatchResult(changed ? next : this, outcomes);
  }

  private Edit edit(IpvsChange change, Predicate<IpvsKey> isConfigured) {
    try {
      return dispatch(change, isConfigured);
    } catch (IllegalArgumentException | NullPointerException e) {
      return refused(
          IpvsOutcome.invalid(
              "not a valid change"
                  + (e instanceof IllegalArgumentException ? ": " + e.getMessage() : "")));
    }
  }

  private Edit dispatch(IpvsChange change, Predicate<IpvsKey> isConfigured) {
    IpvsKey key = change.key();
    return switch (change.operation()) {
      case ADD_SERVICE -> addService(of(change.service()), isConfigured);
      case EDIT_SERVICE -> editService(of(change.service()), isConfigured);
      case DELETE_SERVICE -> deleteService(of(key), isConfigured);
      case FLUSH -> new Edit(IpvsOutcome.DONE, Map::clear, null);
      case ADD_SERVER, EDIT_SERVER, DELETE_SERVER ->
          changeServer(change.operation(), of(key), of(change.server()), isConfigured);
      case ZERO ->
          rules.containsKey(of(key)) || isConfigured.test(of(key))
              ? unchanged()
              : refused(Result.NO_SERVICE);
      case ZERO_ALL, SET_TIMEOUTS -> unchanged();
      case ADD_LOCAL_ADDRESS, DELETE_LOCAL_ADDRESS ->
          changeLocalAddress(change.operation(), of(key), of(change.localAddress()), isConfigured);
      case START_DAEMON, STOP_DAEMON ->
          refused(IpvsOutcome.invalid("a daemon is started and stopped by a request of its own"));
    };
  }

  private static <T> T of(@Nullable T part) {
    return Objects.requireNonNull(part, "the change does not name its service or server");
  }

  private Edit addService(IpvsService service, Predicate<IpvsKey> isConfigured) {
    if (isConfigured.test(service.key())) {
      return refused(
          new IpvsOutcome(Result.EXISTS, "the configuration has " + service.key() + " already"));
    }
    if (rules.containsKey(service.key())) {
      return refused(Result.EXISTS);
    }
    return hasUnknownSchedulerOrEngine(service)
        ? refused(Result.NO_SCHEDULER)
        : put(service.key(), new Rule(service, List.of()));
  }

  private Edit editService(IpvsService service, Predicate<IpvsKey> isConfigured) {
    if (isConfigured.test(service.key())) {
      return refusedAsConfigured(service.key());
    }
    Rule before = rules.get(service.key());
    if (before == null) {
      return refused(Result.NO_SERVICE);
    }
    return hasUnknownSchedulerOrEngine(service)
        ? refused(Result.NO_SCHEDULER)
        : put(
            service.key(),
            new Rule(
                service.withLocalAddresses(before.service().localAddressesOrEmpty()),
                before.servers()));
  }

  private static boolean hasUnknownSchedulerOrEngine(IpvsService service) {
    String scheduler = service.scheduler();
    String engine = service.engine();
    return (SchedulerKind.named(scheduler).isEmpty() && !OTHER_SCHEDULERS.contains(scheduler))
        || (engine != null && !ENGINES.contains(engine));
  }

  private Edit deleteService(IpvsKey key, Predicate<IpvsKey> isConfigured) {
    if (isConfigured.test(key)) {
      return refusedAsConfigured(key);
    }
    if (!rules.containsKey(key)) {
      return refused(Result.NO_SERVICE);
    }
    return new Edit(IpvsOutcome.DONE, table -> table.remove(key), null);
  }

  private Edit changeServer(
      IpvsChange.Operation operation,
      IpvsKey key,
      IpvsServer server,
      Predicate<IpvsKey> isConfigured) {
    if (isConfigured.test(key)) {
      return refusedAsConfigured(key);
    }
    Rule rule = rules.get(key);
    if (rule == null) {
      return refused(Result.NO_SERVICE);
    }
    var servers = new ArrayList<>(rule.servers());
    int index = indexOf(servers, server);
    if (operation == IpvsChange.Operation.DELETE_SERVER) {
      if (index < 0) {
        return refused(Result.NO_SERVER);
      }
      servers.remove(index);
      return put(key, new Rule(rule.service(), servers));
    }
    Result validity = validateServer(server);
    if (validity != Result.DONE) {
      return refused(validity);
    }
    if (operation == IpvsChange.Operation.ADD_SERVER) {
      if (index >= 0) {
        return refused(Result.EXISTS);
      }
      servers.add(server);
    } else {
      if (index < 0) {
        return refused(Result.NO_SERVER);
      }
      servers.set(index, server);
    }
    return put(key, new Rule(rule.service(), servers));
  }

  private Edit changeLocalAddress(
      IpvsChange.Operation operation,
      IpvsKey key,
      String address,
      Predicate<IpvsKey> isConfigured) {
    if (isConfigured.test(key)) {
      return refusedAsConfigured(key);
    }
    Rule rule = rules.get(key);
    if (rule == null) {
      return refused(Result.NO_SERVICE);
    }
    var localAddresses = new ArrayList<>(rule.service().localAddressesOrEmpty());
    if (operation == IpvsChange.Operation.DELETE_LOCAL_ADDRESS) {
      if (!localAddresses.remove(address)) {
        return refused(Result.NO_SERVER);
      }
    } else if (localAddresses.contains(address)) {
      return refused(Result.EXISTS);
    } else if (!isUnicast(address)) {
      return refused(Result.INVALID);
    } else {
      localAddresses.add(address);
    }
    return put(key, new Rule(rule.service().withLocalAddresses(localAddresses), rule.servers()));
  }

  private static int indexOf(List<IpvsServer> servers, IpvsServer server) {
    for (int i = 0; i < servers.size(); i++) {
      IpvsServer s = servers.get(i);
      if (s.address().equals(server.address()) && s.port() == server.port()) {
        return i;
      }
    }
    return -1;
  }

  private static Result validateServer(IpvsServer server) {
    if (server.weight() < 0 || server.lowerThreshold() > server.upperThreshold()) {
      return Result.OUT_OF_RANGE;
    }
    return isUnicast(server.address()) ? Result.DONE : Result.INVALID;
  }

  private static boolean isUnicast(String text) {
    InetAddress address = InetAddress.ofLiteral(text);
    return !address.isMulticastAddress()
        && !address.isAnyLocalAddress()
        && !text.equals("255.255.255.255");
  }

  private static Edit put(IpvsKey key, Rule rule) {
    return new Edit(IpvsOutcome.DONE, table -> table.put(key, rule), rule);
  }

  private static Edit refused(Result result) {
    return refused(IpvsOutcome.of(result));
  }

  private static Edit refused(IpvsOutcome outcome) {
    return new Edit(outcome, null, null);
  }

  private static Edit unchanged() {
    return new Edit(IpvsOutcome.DONE, null, null);
  }

  private static Edit refusedAsConfigured(IpvsKey key) {
    return refused(
        IpvsOutcome.invalid(key + " belongs to the configuration: change it with 'sluice edit'"));
  }
}
