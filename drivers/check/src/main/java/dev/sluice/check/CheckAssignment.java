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
 * Assigns checks to the checkers of real servers: equal definitions are one check with several
 * readers, an unchanged check stays, and a changed one takes over the verdict of its predecessor.
 * Immutable.
 *
 * @param <C> a running check, compared by identity
 */
public final class CheckAssignment<C> {
  /** A checker of a server, and the check that makes its tries. */
  public record ServerCheck<C>(CheckId id, CheckDefinition definition, C check) {}

  /** Makes a check that does not run yet. */
  @FunctionalInterface
  public interface Factory<C> {
    /**
     * A new check.
     *
     * @param predecessor the check whose verdict it takes over until it has its own; null: none
     */
    C create(CheckDefinition definition, @Nullable C predecessor);
  }

  /**
   * The difference between an assignment and the next.
   *
   * @param fresh checks that have to be started
   * @param ended checks that no server has any more
   * @param reported servers' checks that are new, or another check now: their state is reported
   * @param readers the ids of each check
   */
  public record Change<C>(
      CheckAssignment<C> next,
      List<C> fresh,
      List<C> ended,
      List<ServerCheck<C>> reported,
      Map<C, List<CheckId>> readers) {}

  private final Map<VirtualServer.Key, List<CheckTarget>> targets;
  private final Map<CheckDefinition, C> checks;
  private final Map<VirtualServer.Key, List<ServerCheck<C>>> services = new LinkedHashMap<>();

  private CheckAssignment(Map<VirtualServer.Key, List<CheckTarget>> targets, int size) {
    this.targets = targets;
    checks = HashMap.newHashMap(size);
  }

  /** No checks. */
  public static <C> CheckAssignment<C> none() {
    return new CheckAssignment<>(Map.of(), 0);
  }

  /** The checks by their definitions. */
  public Map<CheckDefinition, C> checks() {
    return checks;
  }

  /** The checks by service, each in the order of the configuration. */
  Map<VirtualServer.Key, List<ServerCheck<C>>> services() {
    return services;
  }

  /** The checks that have one of these readers. */
  public List<C> readBy(Set<CheckId> ids) {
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
    all.replaceAll((service, its) -> {
      List<CheckTarget> known = before.get(service);
      return known != null && its.equals(known) ? known : distinct(its);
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
   * The assignment for another result of {@link #byService}. Services that have not changed cost
   * little: in a Kubernetes cluster one of thousands changes all the time.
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
      List<ServerCheck<C>> now =
          wanted.equals(targets.get(service)) ? old : service(old, wanted, next, factory);
      next.next.services.put(service, now);
      now.forEach(check -> read(check, next));
    });
    for (Map.Entry<CheckDefinition, C> e : checks.entrySet()) {
      if (!next.readers.containsKey(e.getValue())) {
        next.ended.add(e.getValue());
      }
    }
    return next;
  }

  /** Assigns the checks of a service that is new or has changed. */
  private List<ServerCheck<C>> service(
      List<ServerCheck<C>> before, List<CheckTarget> desired, Change<C> to, Factory<C> factory) {
    var servers = new HashMap<CheckId, List<ServerCheck<C>>>();
    for (ServerCheck<C> check : before) {
      servers.computeIfAbsent(first(check.id()), _ -> new ArrayList<>(1)).add(check);
    }
    var wanted = new LinkedHashMap<CheckId, List<CheckTarget>>();
    for (CheckTarget t : desired) {
      wanted.computeIfAbsent(first(t.id()), _ -> new ArrayList<>(1)).add(t);
    }
    var all = new ArrayList<ServerCheck<C>>(desired.size());
    wanted.forEach((id, its) -> {
      its.sort(Comparator.comparingInt(t -> t.id().index()));
      List<ServerCheck<C>> old = servers.getOrDefault(id, List.of());
      all.addAll(same(old, its) ? old : server(old, its, to, factory));
    });
    return all;
  }

  private static CheckId first(CheckId id) {
    return id.index() == 0 ? id : new CheckId(id.service(), id.address(), id.port(), 0);
  }

  /** Whether a server's checkers are unchanged. */
  private static <C> boolean same(List<ServerCheck<C>> old, List<CheckTarget> targets) {
    boolean same = old.size() == targets.size();
    for (int i = 0; same && i < targets.size(); i++) {
      CheckTarget target = targets.get(i);
      same =
          old.get(i).id().equals(target.id())
              && old.get(i).definition().equals(CheckDefinition.of(target));
    }
    return same;
  }

  private static <C> void read(ServerCheck<C> by, Change<C> to) {
    List<CheckId> others = to.readers.get(by.check());
    if (others == null) {
      to.readers.put(by.check(), List.of(by.id()));
      to.next.checks.put(by.definition(), by.check());
    } else if (others instanceof ArrayList<CheckId> several) {
      several.add(by.id());
    } else {
      to.readers.put(by.check(), new ArrayList<>(List.of(others.getFirst(), by.id())));
    }
  }

  /** Assigns the checks of a server that is new or has changed. */
  private List<ServerCheck<C>> server(
      List<ServerCheck<C>> old, List<CheckTarget> wanted, Change<C> to, Factory<C> factory) {
    int[] from = old.isEmpty() ? nobody(wanted.size()) : predecessors(old, wanted);
    var now = new ArrayList<ServerCheck<C>>(from.length);
    for (int i = 0; i < from.length; i++) {
      CheckDefinition definition = CheckDefinition.of(wanted.get(i));
      C check = to.next.checks.get(definition);
      if (check == null) {
        check = checks.get(definition);
      }
      if (check == null) {
        check = factory.create(definition, from[i] < 0 ? null : old.get(from[i]).check());
        to.fresh.add(check);
        to.next.checks.put(definition, check);
      }
      var next = new ServerCheck<>(wanted.get(i).id(), definition, check);
      now.add(next);
      to.reported.add(next);
    }
    return List.copyOf(now);
  }

  private static <C> int[] predecessors(List<ServerCheck<C>> old, List<CheckTarget> wanted) {
    List<Checker> before = old.stream().map(p -> p.definition().checker()).toList();
    List<Checker> after = wanted.stream().map(CheckTarget::checker).toList();
    return CheckerPairing.pair(before, after);
  }

  private static int[] nobody(int size) {
    int[] from = new int[size];
    Arrays.fill(from, -1);
    return from;
  }
}
