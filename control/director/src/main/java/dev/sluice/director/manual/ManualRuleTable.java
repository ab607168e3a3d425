package dev.sluice.director.manual;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsOutcome.Result;
import dev.sluice.api.ipvs.IpvsRules.Rule;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsService;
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
 * The services that ipvsadm made, with their servers, in the order of creation. An immutable value;
 * a change returns the next table, or the same error as the kernel's IPVS. It has no services of
 * the configuration, which are changed there.
 */
public final class ManualRuleTable {
  private static final Set<String> OTHER_SCHEDULERS = Set.of("none", "lblc", "lblcr");
  private static final Set<String> ENGINES = Set.of("sip");

  private final Map<IpvsKey, Rule> rules;

  /** The table after a change, and the change's outcome; the same table when it was refused. */
  public record Step(ManualRuleTable table, IpvsOutcome outcome) {}

  /** The table after several changes, and the outcome of each. */
  public record Steps(ManualRuleTable table, List<IpvsOutcome> outcomes) {}

  /**
   * The effect of a change.
   *
   * @param to edits the table; null: nothing to do
   * @param rule the service after the change; null: unchanged or removed
   */
  private record Edit(
      IpvsOutcome outcome, @Nullable Consumer<Map<IpvsKey, Rule>> to, @Nullable Rule rule) {}

  private ManualRuleTable(Map<IpvsKey, Rule> rules) {
    this.rules = rules;
  }

  /** A table without services. */
  public static ManualRuleTable empty() {
    return new ManualRuleTable(new LinkedHashMap<>());
  }

  /** A table of these services; of equal keys the first one counts. */
  public static ManualRuleTable of(List<Rule> rules) {
    var map = new LinkedHashMap<IpvsKey, Rule>();
    rules.forEach(r -> map.putIfAbsent(r.service().key(), r));
    return new ManualRuleTable(map);
  }

  /** The services, the oldest first. */
  public List<Rule> rules() {
    return List.copyOf(rules.values());
  }

  /** The service with this key. */
  public Optional<Rule> rule(IpvsKey key) {
    return Optional.ofNullable(rules.get(key));
  }

  /**
   * The table after a change.
   *
   * @param configured whether a service belongs to the configuration
   */
  public Step on(IpvsChange change, Predicate<IpvsKey> configured) {
    Steps steps = on(List.of(change), configured, _ -> IpvsOutcome.DONE);
    return new Step(steps.table, steps.outcomes.getFirst());
  }

  /**
   * The table after many changes, each of which sees those before it.
   *
   * @param carried whether the plane supports a service
   */
  public Steps on(
      List<IpvsChange> changes,
      Predicate<IpvsKey> configured,
      Function<Rule, IpvsOutcome> carried) {
    var next = new ManualRuleTable(new LinkedHashMap<>(rules));
    boolean changed = false;
    var outcomes = new ArrayList<IpvsOutcome>();
    for (IpvsChange change : changes) {
      Edit edit = next.edit(change, configured);
      IpvsOutcome outcome = edit.rule == null ? edit.outcome : carried.apply(edit.rule);
      if (edit.to != null && outcome.done()) {
        edit.to.accept(next.rules);
        changed = true;
      }
      outcomes.add(outcome);
    }
    return new Steps(changed ? next : this, outcomes);
  }

  private Edit edit(IpvsChange change, Predicate<IpvsKey> configured) {
    try {
      return sensible(change, configured);
    } catch (IllegalArgumentException | NullPointerException e) {
      return refused(
          IpvsOutcome.invalid(
              "not a valid change"
                  + (e instanceof IllegalArgumentException ? ": " + e.getMessage() : "")));
    }
  }

  private Edit sensible(IpvsChange change, Predicate<IpvsKey> configured) {
    IpvsKey key = change.key();
    return switch (change.operation()) {
      case ADD_SERVICE -> addService(of(change.service()), configured);
      case EDIT_SERVICE -> editService(of(change.service()), configured);
      case DELETE_SERVICE -> deleteService(of(key), configured);
      case FLUSH -> new Edit(IpvsOutcome.DONE, Map::clear, null);
      case ADD_SERVER, EDIT_SERVER, DELETE_SERVER ->
          server(change.operation(), of(key), of(change.server()), configured);
      case ZERO ->
          rules.containsKey(of(key)) || configured.test(of(key))
              ? unchanged()
              : refused(Result.NO_SERVICE);
      case ZERO_ALL, SET_TIMEOUTS -> unchanged();
      case ADD_LOCAL_ADDRESS, DELETE_LOCAL_ADDRESS ->
          localAddress(change.operation(), of(key), of(change.localAddress()), configured);
      case START_DAEMON, STOP_DAEMON ->
          refused(IpvsOutcome.invalid("a daemon is started and stopped by a request of its own"));
    };
  }

  private static <T> T of(@Nullable T part) {
    return Objects.requireNonNull(part, "the change does not name its service or server");
  }

  private Edit addService(IpvsService service, Predicate<IpvsKey> configured) {
    if (configured.test(service.key())) {
      return refused(
          new IpvsOutcome(Result.EXISTS, "the configuration has " + service.key() + " already"));
    }
    if (rules.containsKey(service.key())) {
      return refused(Result.EXISTS);
    }
    return unknownName(service)
        ? refused(Result.NO_SCHEDULER)
        : with(service.key(), new Rule(service, List.of()));
  }

  private Edit editService(IpvsService service, Predicate<IpvsKey> configured) {
    if (configured.test(service.key())) {
      return ofConfiguration(service.key());
    }
    Rule before = rules.get(service.key());
    if (before == null) {
      return refused(Result.NO_SERVICE);
    }
    return unknownName(service)
        ? refused(Result.NO_SCHEDULER)
        : with(service.key(), new Rule(service.seenAs(before.service().seen()), before.servers()));
  }

  private static boolean unknownName(IpvsService service) {
    String scheduler = service.scheduler();
    String engine = service.engine();
    return (SchedulerKind.named(scheduler).isEmpty() && !OTHER_SCHEDULERS.contains(scheduler))
        || (engine != null && !ENGINES.contains(engine));
  }

  private Edit deleteService(IpvsKey key, Predicate<IpvsKey> configured) {
    if (configured.test(key)) {
      return ofConfiguration(key);
    }
    if (!rules.containsKey(key)) {
      return refused(Result.NO_SERVICE);
    }
    return new Edit(IpvsOutcome.DONE, table -> table.remove(key), null);
  }

  private Edit server(
      IpvsChange.Operation operation,
      IpvsKey key,
      IpvsServer server,
      Predicate<IpvsKey> configured) {
    if (configured.test(key)) {
      return ofConfiguration(key);
    }
    Rule rule = rules.get(key);
    if (rule == null) {
      return refused(Result.NO_SERVICE);
    }
    var servers = new ArrayList<>(rule.servers());
    int at = indexOf(servers, server);
    if (operation == IpvsChange.Operation.DELETE_SERVER) {
      if (at < 0) {
        return refused(Result.NO_SERVER);
      }
      servers.remove(at);
      return with(key, new Rule(rule.service(), servers));
    }
    Result fault = fault(server);
    if (fault != Result.DONE) {
      return refused(fault);
    }
    if (operation == IpvsChange.Operation.ADD_SERVER) {
      if (at >= 0) {
        return refused(Result.EXISTS);
      }
      servers.add(server);
    } else {
      if (at < 0) {
        return refused(Result.NO_SERVER);
      }
      servers.set(at, server);
    }
    return with(key, new Rule(rule.service(), servers));
  }

  private Edit localAddress(
      IpvsChange.Operation operation, IpvsKey key, String address, Predicate<IpvsKey> configured) {
    if (configured.test(key)) {
      return ofConfiguration(key);
    }
    Rule rule = rules.get(key);
    if (rule == null) {
      return refused(Result.NO_SERVICE);
    }
    var seen = new ArrayList<>(rule.service().seen());
    if (operation == IpvsChange.Operation.DELETE_LOCAL_ADDRESS) {
      if (!seen.remove(address)) {
        return refused(Result.NO_SERVER);
      }
    } else if (seen.contains(address)) {
      return refused(Result.EXISTS);
    } else if (!isUnicast(address)) {
      return refused(Result.INVALID);
    } else {
      seen.add(address);
    }
    return with(key, new Rule(rule.service().seenAs(seen), rule.servers()));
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

  private static Result fault(IpvsServer server) {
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

  private static Edit with(IpvsKey key, Rule rule) {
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

  private static Edit ofConfiguration(IpvsKey key) {
    return refused(
        IpvsOutcome.invalid(
            key + " belongs to the configuration: change it there, then 'sluice reload'"));
  }
}
