package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.CheckerPairing;
import dev.sluice.config.model.service.VirtualServer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An immutable mapping from the configured checkers of real servers to the checks that actually
 * run. Checkers with equal {@link CheckDefinition}s share one running check, and are called its
 * <em>subscribers</em>.
 *
 * <p>{@link #next} computes the difference to a new configuration. An unchanged check keeps
 * running, and a changed one inherits the up or down state of its predecessor. {@link CheckEngine}
 * and the simulator apply that difference.
 *
 * @param <C> the type of a running check, compared by identity
 */
public final class CheckAssignment<C> {
  /** A configured checker of a real server, with the running check that serves it. */
  public record ServerCheck<C>(CheckId id, CheckDefinition definition, C check) {}

  /** Creates checks, without starting them. */
  @FunctionalInterface
  public interface Factory<C> {
    /**
     * Creates a check.
     *
     * @param predecessor the check whose up or down state the new one uses until it has its own, or
     *     null
     */
    C create(CheckDefinition definition, @Nullable C predecessor);
  }

  /**
   * The difference between an assignment and the next.
   *
   * @param started the new checks, which the caller must start
   * @param ended the checks that no server uses any longer
   * @param reported the checkers of new or changed servers, whose current state must be reported
   * @param subscribers for each check, the IDs of the checkers that share it
   */
  public record Change<C>(
      CheckAssignment<C> next,
      List<C> started,
      List<C> ended,
      List<ServerCheck<C>> reported,
      Map<C, List<CheckId>> subscribers) {}

  private final Map<VirtualServer.Key, List<CheckTarget>> targets;
  private final Map<CheckDefinition, C> checks;
  private final Map<VirtualServer.Key, List<ServerCheck<C>>> services = new LinkedHashMap<>();

  private CheckAssignment(Map<VirtualServer.Key, List<CheckTarget>> targets, int size) {
    this.targets = targets;
    checks = HashMap.newHashMap(size);
  }

  /** Returns an assignment without checks. */
  public static <C> CheckAssignment<C> none() {
    return new CheckAssignment<>(Map.of(), 0);
  }

  /** Returns the running checks by their definitions. */
  public Map<CheckDefinition, C> checks() {
    return checks;
  }

  /** Returns the checks of each service, in the order of the configuration. */
  Map<VirtualServer.Key, List<ServerCheck<C>>> services() {
    return services;
  }

  /** Returns the running checks that serve any of these checkers. */
  public List<C> checksFor(Set<CheckId> ids) {
    return ids.stream()
        .map(CheckId::service)
        .distinct()
        .flatMap(service -> services.getOrDefault(service, List.of()).stream())
        .filter(check -> ids.contains(check.id()))
        .map(ServerCheck::check)
        .distinct()
        .toList();
  }

  /**
   * Groups checkers by service.
   *
   * @param before the last result; a service that has not changed keeps its list
   * @throws IllegalArgumentException if an id occurs twice
   */
  public static Map<VirtualServer.Key, List<CheckTarget>> byService(
      List<CheckTarget> desired, Map<VirtualServer.Key, List<CheckTarget>> before) {
    var all = new LinkedHashMap<VirtualServer.Key, List<CheckTarget>>();
    for (int from = 0, to = 0; from < desired.size(); from = to) {
      VirtualServer.Key service = desired.get(from).id().service();
      while (to < desired.size() && desired.get(to).id().service().equals(service)) {
        to++;
      }
      all.computeIfAbsent(service, _ -> new ArrayList<>(0)).addAll(desired.subList(from, to));
    }
    all.replaceAll((service, group) -> {
      List<CheckTarget> known = before.get(service);
      return known != null && group.equals(known) ? known : distinct(group);
    });
    return all;
  }

  private static List<CheckTarget> distinct(List<CheckTarget> targets) {
    var seen = new HashSet<CheckId>();
    for (CheckTarget t : targets) {
      if (!seen.add(t.id())) {
        throw new IllegalArgumentException("check twice in one set: " + t.id());
      }
    }
    return List.copyOf(targets);
  }

  /**
   * Computes the assignment for a new result of {@link #byService}. Unchanged services are cheap to
   * process. That matters in a Kubernetes cluster, where one of thousands of services is always
   * changing.
   */
  public Change<C> next(Map<VirtualServer.Key, List<CheckTarget>> desired, Factory<C> factory) {
    var next =
        new Change<C>(
            new CheckAssignment<>(desired, checks.size()),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>(),
            HashMap.newHashMap(checks.size()));
    desired.forEach((service, wanted) -> {
      List<ServerCheck<C>> old = services.getOrDefault(service, List.of());
      List<ServerCheck<C>> assigned =
          wanted.equals(targets.get(service)) ? old : assignService(old, wanted, next, factory);
      next.next.services.put(service, assigned);
      assigned.forEach(check -> addSubscriber(check, next));
    });
    for (Map.Entry<CheckDefinition, C> e : checks.entrySet()) {
      if (!next.subscribers.containsKey(e.getValue())) {
        next.ended.add(e.getValue());
      }
    }
    return next;
  }

  /** Assigns the checks of a service that is new or has changed. */
  private List<ServerCheck<C>> assignService(
      List<ServerCheck<C>> before, List<CheckTarget> desired, Change<C> to, Factory<C> factory) {
    var servers = new HashMap<CheckId, List<ServerCheck<C>>>();
    for (ServerCheck<C> check : before) {
      servers.computeIfAbsent(serverKey(check.id()), _ -> new ArrayList<>(1)).add(check);
    }
    var wanted = new LinkedHashMap<CheckId, List<CheckTarget>>();
    for (CheckTarget t : desired) {
      wanted.computeIfAbsent(serverKey(t.id()), _ -> new ArrayList<>(1)).add(t);
    }
    var all = new ArrayList<ServerCheck<C>>(desired.size());
    wanted.forEach((id, group) -> {
      group.sort(Comparator.comparingInt(t -> t.id().index()));
      List<ServerCheck<C>> old = servers.getOrDefault(id, List.of());
      all.addAll(isUnchanged(old, group) ? old : assignServer(old, group, to, factory));
    });
    return all;
  }

  // Returns the ID with index 0, which serves as the key of the checker's server.
  private static CheckId serverKey(CheckId id) {
    return id.index() == 0 ? id : new CheckId(id.service(), id.address(), id.port(), 0);
  }

  /** Returns whether a server's checkers are unchanged. */
  private static <C> boolean isUnchanged(List<ServerCheck<C>> old, List<CheckTarget> targets) {
    boolean same = old.size() == targets.size();
    for (int i = 0; same && i < targets.size(); i++) {
      CheckTarget target = targets.get(i);
      same =
          old.get(i).id().equals(target.id())
              && old.get(i).definition().equals(CheckDefinition.of(target));
    }
    return same;
  }

  private static <C> void addSubscriber(ServerCheck<C> by, Change<C> to) {
    List<CheckId> others = to.subscribers.get(by.check());
    if (others == null) {
      to.subscribers.put(by.check(), List.of(by.id()));
      to.next.checks.put(by.definition(), by.check());
    } else if (others instanceof ArrayList<CheckId> several) {
      several.add(by.id());
    } else {
      to.subscribers.put(by.check(), new ArrayList<>(List.of(others.getFirst(), by.id())));
    }
  }

  /** Assigns the checks of a server that is new or has changed. */
  private List<ServerCheck<C>> assignServer(
      List<ServerCheck<C>> old, List<CheckTarget> wanted, Change<C> to, Factory<C> factory) {
    int[] from = old.isEmpty() ? noPredecessors(wanted.size()) : predecessors(old, wanted);
    var assigned = new ArrayList<ServerCheck<C>>(from.length);
    for (int i = 0; i < from.length; i++) {
      CheckDefinition definition = CheckDefinition.of(wanted.get(i));
      C check = to.next.checks.get(definition);
      if (check == null) {
        check = checks.get(definition);
      }
      if (check == null) {
        check = factory.create(definition, from[i] < 0 ? null : old.get(from[i]).check());
        to.started.add(check);
        to.next.checks.put(definition, check);
      }
      var next = new ServerCheck<>(wanted.get(i).id(), definition, check);
      assigned.add(next);
      to.reported.add(next);
    }
    return List.copyOf(assigned);
  }

  private static <C> int[] predecessors(List<ServerCheck<C>> old, List<CheckTarget> wanted) {
    List<Checker> before = old.stream().map(p -> p.definition().checker()).toList();
    List<Checker> after = wanted.stream().map(CheckTarget::checker).toList();
    return CheckerPairing.pair(before, after);
  }

  private static int[] noPredecessors(int size) {
    int[] from = new int[size];
    Arrays.fill(from, -1);
    return from;
  }
}
