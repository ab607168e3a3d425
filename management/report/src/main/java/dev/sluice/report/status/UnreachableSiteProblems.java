package dev.sluice.report.status;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.StatusReport;
import dev.sluice.linux.Wording;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the problems about the single hosts of an unreachable site (data center) by one problem
 * that names the site. When a site loses power or its link, advice to start each of its directors
 * and servers would mislead the operator.
 *
 * <p>{@link StatusReports} creates an instance for each list of problems, and uses it on one
 * thread. The site's problem has the code {@code peer_down}, like the problems that it replaces, so
 * that alerts on that code keep firing.
 */
final class UnreachableSiteProblems {
  private static final int MAX_NAMED_SERVERS = 3;

  /** The site of each director of the other sites. */
  private final Map<InetAddress, SiteReport.Line> siteByDirector = new LinkedHashMap<>();

  /** The unreachable sites, each with its servers that are down. */
  private final Map<SiteReport.Line, Set<String>> downServers = new LinkedHashMap<>();

  private final Set<Problem.Key> replaced = new HashSet<>();

  /**
   * Finds the other sites in which every director is down.
   *
   * @param report the status of the sites, or null if this director has no site
   * @param found the current problems, including those of the peers
   */
  UnreachableSiteProblems(@Nullable SiteReport report, List<Problem> found) {
    Map<String, Problem> downPeers = new HashMap<>();
    found.stream()
        .filter(problem -> problem.is(ProblemCode.PEER_DOWN))
        .forEach(problem -> downPeers.put(problem.subject().id(), problem));
    if (report == null || downPeers.isEmpty()) {
      return;
    }
    for (SiteReport.Line site : report.sites()) {
      if (site.name().equals(report.name())) {
        continue;
      }
      List<String> addresses =
          site.directors().stream()
              .map(SiteReport.Director::address)
              .filter(Objects::nonNull)
              .toList();
      addresses.forEach(address -> siteByDirector.put(InetAddress.ofLiteral(address), site));
      if (!addresses.isEmpty() && downPeers.keySet().containsAll(addresses)) {
        downServers.put(site, new TreeSet<>());
        addresses.forEach(
            address -> replaced.add(Objects.requireNonNull(downPeers.get(address)).key()));
      }
    }
  }

  /**
   * Examines a service's problem, and marks it as replaced if all servers that are down belong to
   * unreachable sites.
   */
  void consider(StatusReport.Service service, Problem problem) {
    if (downServers.isEmpty()) {
      return;
    }
    boolean explained = problem.is(ProblemCode.SERVERS_DOWN);
    boolean anyDown = false;
    for (StatusReport.Real server : service.reals()) {
      if (server.state() == ServerCondition.DOWN) {
        anyDown = true;
        Set<String> ofItsSite = server.reserve() ? downServers.get(nearestSite(server)) : null;
        if (ofItsSite == null) {
          explained = false;
        } else {
          ofItsSite.add(server.address());
        }
      }
    }
    if (explained && anyDown) {
      replaced.add(problem.key());
    }
  }

  /**
   * Guesses a server's site: the site whose directors share the longest address prefix with the
   * server. Only a site's own directors know its networks, and they may not have answered since
   * this daemon started.
   */
  private SiteReport.@Nullable Line nearestSite(StatusReport.Real server) {
    InetAddress address = InetAddress.ofLiteral(server.address());
    var number = new BigInteger(1, address.getAddress());
    return siteByDirector.entrySet().stream()
        .min(
            Comparator.comparingInt(entry ->
                entry.getKey().getClass() == address.getClass()
                    ? number.xor(new BigInteger(1, entry.getKey().getAddress())).bitLength()
                    : Integer.MAX_VALUE))
        .map(Map.Entry::getValue)
        .orElse(null);
  }

  /** Returns the problems that the sites' problems replace. They are hidden, but have not ended. */
  Set<Problem.Key> replaced() {
    return replaced;
  }

  /**
   * Returns the problems, with one problem for each unreachable site in place of those of its
   * hosts.
   */
  List<Problem> fold(List<Problem> all) {
    List<Problem> folded = new ArrayList<>();
    downServers.forEach((site, servers) -> folded.add(problem(site, servers)));
    all.stream().filter(problem -> !replaced.contains(problem.key())).forEach(folded::add);
    return folded;
  }

  private static Problem problem(SiteReport.Line site, Set<String> servers) {
    String directors =
        site.directors().stream()
            .map(one -> one.name() == null ? one.address() : one.name() + " at " + one.address())
            .collect(Collectors.joining(", "));
    String summary =
        "site %s is unreachable: none of its directors answers (%s)"
            .formatted(site.name(), directors);
    if (!servers.isEmpty()) {
      String named = Wording.abbreviate(servers, MAX_NAMED_SERVERS);
      summary += ", and its servers fail their checks from here (%s)".formatted(named);
    }
    return ProblemCode.PEER_DOWN.of(
        Subject.of(Subject.Kind.SITE, site.name()),
        summary,
        ("check the power at site %s and the network between the sites; from here both faults look the same, so the site may still serve its clients"
                + (servers.isEmpty()
                    ? ". If its machines answer a ping, look at sluice there, and at the firewalls for the sync port"
                    : ""))
            .formatted(site.name()));
  }
}
