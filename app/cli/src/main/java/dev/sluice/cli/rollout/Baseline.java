package dev.sluice.cli.rollout;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.rollout.Inspection.VipUse;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.linux.Addresses;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What was broken before a trial, and therefore does not fail it. */
final class Baseline {
  /** Faults of the servers or the network that only a director with clients notices. */
  private static final List<ProblemCode> OF_CLIENTS =
      List.of(ProblemCode.CLIENTS_UNANSWERED, ProblemCode.SERVER_LOOPS, ProblemCode.ADDRESS_TAKEN);

  private static final List<ProblemCode> OF_SERVERS =
      List.of(ProblemCode.SERVICE_DOWN, ProblemCode.SERVICE_BELOW_QUORUM);

  private static final int MOST_SHARED = 10_000;

  private final Health before;
  private final Set<Problem.Key> known;
  private final Set<String> elsewhere;
  private final Set<String> empty = new HashSet<>();

  /** By {@link #names}: whether all checks of that name failed. Servers without a result lack. */
  private final Map<String, Boolean> failing = new HashMap<>();

  /** {@code elsewhere} is from {@link #outages} and {@link #symptoms} of the other directors. */
  Baseline(Health before, Collection<String> elsewhere) {
    this.before = before;
    this.known = before.problems().stream().map(Problem::key).collect(Collectors.toSet());
    this.elsewhere = Set.copyOf(elsewhere);
    for (Service service : before.services()) {
      if (service.reals().isEmpty()) {
        empty.add(Health.nameOf(service));
      }
      for (Real real : service.reals()) {
        if (real.checks().stream().anyMatch(check -> check.at() != null && !check.ofAgent())) {
          names(service, real).forEach(n -> failing.merge(n, fails(real), Boolean::logicalAnd));
        }
      }
    }
  }

  /** Whether the last try of one of its checks has failed. */
  static boolean fails(Real real) {
    return real.checks().stream().anyMatch(check -> check.at() != null && !check.passed());
  }

  /** The server in this service, its address and port, and its address. */
  private static List<String> names(Service service, Real real) {
    String endpoint = Addresses.endpoint(real.address(), real.port());
    return List.of(endpoint + " in " + Health.nameOf(service), endpoint, real.address());
  }

  private static String name(Problem problem) {
    return problem.code() + " " + problem.subject().id();
  }

  /** Whether it failed in this service; if it is new there, whether its port or machine did. */
  boolean wasDown(Service service, Real real) {
    List<String> names = names(service, real);
    Boolean here = failing.get(names.getFirst());
    return here != null
        ? here
        : names.stream().anyMatch(name -> failing.getOrDefault(name, elsewhere.contains(name)));
  }

  /**
   * The addresses that the site reported as healthy before, and no longer does; a sentence each.
   */
  List<String> lostAddresses(Health now) {
    Set<String> healthy =
        before.site().stream()
            .filter(SiteReport.Address::healthy)
            .map(SiteReport.Address::address)
            .collect(Collectors.toSet());
    return now.site().stream()
        .filter(one -> !one.healthy() && healthy.contains(one.address()))
        .map(one -> one.address() + " is reported as down to DNS and routers: " + one.reason())
        .toList();
  }

  /** Whether the service ran without any server. */
  boolean wasEmpty(String service) {
    return empty.contains(service);
  }

  /** Whether only this director lacks these servers of a service so far. */
  boolean runsElsewhere(VipUse use) {
    return elsewhere.contains(running(use));
  }

  /** The entry of {@code elsewhere} that says so. */
  static String running(VipUse use) {
    return "running " + use.service();
  }

  /** Whether it was there before. A service that was down may now have too few servers. */
  boolean had(Problem problem) {
    Problem same =
        problem.is(ProblemCode.SERVICE_BELOW_QUORUM)
            ? ProblemCode.SERVICE_DOWN.of(problem.subject(), "")
            : problem;
    return Stream.of(problem, same)
        .anyMatch(p -> known.contains(p.key()) || elsewhere.contains(name(p)));
  }

  /** The servers and services that are down, for a director that has not checked them yet. */
  List<String> outages() {
    return Stream.concat(
            problems(OF_SERVERS),
            failing.entrySet().stream().filter(Map.Entry::getValue).map(Map.Entry::getKey))
        .limit(MOST_SHARED)
        .toList();
  }

  /** The problems that move to another director together with the clients. */
  List<String> symptoms() {
    return problems(OF_CLIENTS).limit(MOST_SHARED).toList();
  }

  private Stream<String> problems(List<ProblemCode> codes) {
    return before.problems().stream()
        .filter(p -> codes.stream().anyMatch(p::is))
        .map(Baseline::name);
  }
}
