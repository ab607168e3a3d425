package dev.sluice.rollout;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.Inspection.VipUse;
import dev.sluice.api.status.ServerCondition;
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

/**
 * A snapshot of what was already broken on a director before a new configuration went on
 * <em>trial</em>, in which it runs but is reverted unless it proves healthy. {@link
 * TrialHealthGate} and {@link VipAcceptanceGate} consult the baseline, so that a server that was
 * down before, or a problem that existed before, does not fail the trial.
 *
 * <p>The baseline also includes faults that the other directors have reported, because this
 * director may not have seen them yet. {@link RolloutAgent} creates it, and it does not change
 * afterwards.
 */
final class HealthBaseline {
  /** Faults of the servers or the network that only a director with clients notices. */
  private static final List<ProblemCode> CLIENT_PROBLEMS =
      List.of(ProblemCode.CLIENTS_UNANSWERED, ProblemCode.SERVER_LOOPS, ProblemCode.ADDRESS_TAKEN);

  private static final List<ProblemCode> SERVER_PROBLEMS =
      List.of(ProblemCode.SERVICE_DOWN, ProblemCode.SERVICE_BELOW_QUORUM);

  /** The start of an entry of {@link #outages} that names a service without a working server. */
  static final String NO_SERVER = "no_server ";

  private static final int MAX_SHARED_ENTRIES = 10_000;

  private final DirectorHealth before;
  private final Set<Problem.Key> knownProblems;
  private final Set<String> remoteFaults;
  private final Set<String> emptyServices = new HashSet<>();

  /** The services whose servers all failed, even if the daemon has not reported that yet. */
  private final Set<String> deadServices = new HashSet<>();

  /**
   * For each key from {@link #serverKeys}, whether all servers with that key failed their checks.
   * Servers without a check result have no entry.
   */
  private final Map<String, Boolean> failing = new HashMap<>();

  /**
   * Creates a baseline. {@code remoteFaults} has the {@link #outages} and {@link #symptoms} of the
   * other directors.
   */
  HealthBaseline(DirectorHealth before, Collection<String> remoteFaults) {
    this.before = before;
    this.knownProblems = before.problems().stream().map(Problem::key).collect(Collectors.toSet());
    this.remoteFaults = Set.copyOf(remoteFaults);
    for (Service service : before.services()) {
      if (service.reals().isEmpty()) {
        emptyServices.add(DirectorHealth.nameOf(service));
      } else if (service.sorryServer() == null
          && !service.failOpenActive()
          && service.reals().stream()
              .allMatch(r -> isFailing(r) && r.state() != ServerCondition.UP)) {
        deadServices.add(DirectorHealth.nameOf(service));
      }
      for (Real real : service.reals()) {
        if (real.checks().stream().anyMatch(check -> check.at() != null && !check.ofAgent())) {
          serverKeys(service, real)
              .forEach(n -> failing.merge(n, isFailing(real), Boolean::logicalAnd));
        }
      }
    }
  }

  /** Returns whether the latest attempt of any of the server's health checks has failed. */
  static boolean isFailing(Real real) {
    return real.checks().stream().anyMatch(check -> check.at() != null && !check.passed());
  }

  /**
   * Returns the keys of a server, most specific first: the server in this service, its address and
   * port, and its address.
   */
  private static List<String> serverKeys(Service service, Real real) {
    String endpoint = Addresses.endpoint(real.address(), real.port());
    return List.of(endpoint + " in " + DirectorHealth.nameOf(service), endpoint, real.address());
  }

  private static String problemKey(Problem problem) {
    return problem.code() + " " + problem.subject().id();
  }

  /**
   * Returns whether the server was down in this service. For a server that is new in the service,
   * returns whether its port or its host was down.
   */
  boolean wasDown(Service service, Real real) {
    List<String> names = serverKeys(service, real);
    Boolean here = failing.get(names.getFirst());
    return here != null
        ? here
        : names.stream().anyMatch(name -> failing.getOrDefault(name, remoteFaults.contains(name)));
  }

  /**
   * Returns a message for each address that the site reported as healthy before, and no longer
   * does.
   */
  List<String> lostAddresses(DirectorHealth current) {
    Set<String> healthy =
        before.site().stream()
            .filter(SiteReport.Address::healthy)
            .map(SiteReport.Address::address)
            .collect(Collectors.toSet());
    return current.site().stream()
        .filter(siteAddress -> !siteAddress.healthy() && healthy.contains(siteAddress.address()))
        .map(siteAddress ->
            siteAddress.address()
                + " is reported as down to DNS and routers: "
                + siteAddress.reason())
        .toList();
  }

  /** Returns the entries of {@code remoteFaults} that let a new service's server be down. */
  static List<String> outageKeys(ChangePreview.Server server) {
    return List.of(
        server.endpoint() + " in " + server.service(),
        ProblemCode.SERVICE_DOWN.wireName() + " " + server.service());
  }

  /** Returns whether the service had no server before the trial. */
  boolean wasEmpty(String service) {
    return emptyServices.contains(service);
  }

  /** Returns whether another director already uses these servers for the service. */
  boolean runsElsewhere(VipUse use) {
    return remoteFaults.contains(vipUseKey(use));
  }

  /** Returns the entry of {@code remoteFaults} for which {@link #runsElsewhere} is true. */
  static String vipUseKey(VipUse use) {
    return "running " + use.service();
  }

  /**
   * Returns whether the problem existed before the trial. A service that was down and is now below
   * its quorum counts as the same problem.
   */
  boolean hadProblem(Problem problem) {
    if (deadServices.contains(problem.subject().id())
        && (SERVER_PROBLEMS.stream().anyMatch(problem::is)
            || problem.is(ProblemCode.CLIENTS_UNANSWERED))) {
      return true;
    }
    Problem same =
        problem.is(ProblemCode.SERVICE_BELOW_QUORUM)
            ? ProblemCode.SERVICE_DOWN.of(problem.subject(), "")
            : problem;
    return Stream.of(problem, same)
        .anyMatch(p -> knownProblems.contains(p.key()) || remoteFaults.contains(problemKey(p)));
  }

  /**
   * Returns the keys of the servers and services that are down. They are sent to directors that
   * have not checked these servers yet.
   */
  List<String> outages() {
    return Stream.concat(
            Stream.concat(problems(SERVER_PROBLEMS), deadServices.stream().map(NO_SERVER::concat)),
            failing.entrySet().stream().filter(Map.Entry::getValue).map(Map.Entry::getKey))
        .limit(MAX_SHARED_ENTRIES)
        .toList();
  }

  /**
   * Returns the keys of the problems that show only in client traffic. Such problems move to
   * another director together with the clients.
   */
  List<String> symptoms() {
    return problems(CLIENT_PROBLEMS).limit(MAX_SHARED_ENTRIES).toList();
  }

  private Stream<String> problems(List<ProblemCode> codes) {
    return before.problems().stream()
        .filter(p -> codes.stream().anyMatch(p::is))
        .map(HealthBaseline::problemKey);
  }
}
