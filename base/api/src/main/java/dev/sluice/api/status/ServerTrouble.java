package dev.sluice.api.status;

import dev.sluice.api.override.DrainedMachine;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.linux.Addresses;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Says which servers of a service are down, and why. */
public final class ServerTrouble {
  /** What is said of a service while {@code fail_open} is in force. */
  public static final String FAILS_OPEN = "fail_open sends clients to servers that are down";

  /** So many reasons are named, and so many servers with each. */
  private static final int NAMED = 3;

  private ServerTrouble() {}

  /** The problem of a service, which commands know by {@code id}; none: it is as it should be. */
  public static List<Problem> of(String id, StatusReport.Service s) {
    String summary = summary(s);
    var subject = new Subject(Subject.Kind.SERVICE, id, s.name());
    return summary.isEmpty()
        ? List.of()
        : List.of(
            code(s)
                .of(subject, summary, remedy(id, s) + weightRemedy(id, s))
                .criticalIf(failsClients(s)));
  }

  /** What is wrong with a service; empty: nothing. */
  public static String summary(StatusReport.Service s) {
    String state =
        switch (s.state()) {
          case DOWN -> " is down";
          case BELOW_QUORUM -> " is below its quorum of " + s.quorum();
          case UP, DEGRADED, NEVER_REACHED, UNRECOGNIZED -> "";
        };
    String servers = servers(s);
    return state.isEmpty() && servers.isEmpty()
        ? ""
        : s.label() + state + (servers.isEmpty() ? "" : ": " + servers);
  }

  private static ProblemCode code(StatusReport.Service s) {
    if (failsOpen(s)) {
      return ProblemCode.SERVICE_FAILS_OPEN;
    }
    return switch (s.state()) {
      case DOWN -> ProblemCode.SERVICE_DOWN;
      case BELOW_QUORUM -> ProblemCode.SERVICE_BELOW_QUORUM;
      case UP, DEGRADED, NEVER_REACHED, UNRECOGNIZED -> ProblemCode.SERVERS_DOWN;
    };
  }

  /** If the servers are really dead, TCP's handshakes show it. Nothing does for other protocols. */
  private static boolean failsOpen(StatusReport.Service s) {
    return s.failOpenActive() && (!s.state().lacksQuorum() || s.protocol().equals("tcp"));
  }

  /** Whether a server gets no new clients until a check has passed. */
  public static boolean awaitsFirstCheck(StatusReport.Real r) {
    return r.state() == ServerCondition.UNCHECKED
        && r.weight() == 0
        && r.configuredWeight() > 0
        && r.check() != null
        && !r.reserve()
        && !isDrained(r);
  }

  /**
   * A sorry server's answer is a failure to the client. A backup leaves the alarm to the master.
   */
  private static boolean failsClients(StatusReport.Service s) {
    boolean served =
        !s.sorryServerActive()
            && s.reals().stream().anyMatch(r -> r.carriesTraffic() && r.weight() > 0);
    return s.state().lacksQuorum() && !served && !failsOpen(s) && !s.isLeftToPeers();
  }

  private static String remedy(String id, StatusReport.Service s) {
    for (StatusReport.Real r : s.reals()) {
      if (r.check() != null && r.check().remedy() != null) {
        return r.check().remedy();
      }
    }
    String typed = typed(id);
    if (s.state().lacksQuorum() && s.reals().stream().anyMatch(ServerTrouble::isDrained)) {
      // A machine whose server passes its checks helps soonest.
      return s.reals().stream()
          .sorted(Comparator.comparing(r -> r.state() == ServerCondition.DOWN))
          .flatMap(r -> Stream.ofNullable(r.drainedMachine()))
          .findFirst()
          .map(DrainedMachine::remedy)
          .orElse("sluice undrain service " + typed);
    }
    if (s.state().lacksQuorum() && s.reals().stream().anyMatch(ServerTrouble::awaitsFirstCheck)) {
      return "wait for the checks; a shorter warmup starts them sooner";
    }
    return s.reals().stream().anyMatch(r -> r.state() == ServerCondition.DOWN)
        ? "start or repair the servers; 'sluice why service " + typed + "' shows their checks"
        : "add servers, or raise their weights; see 'sluice why service " + typed + "'";
  }

  private static String typed(String id) {
    return id.contains(" ") ? '"' + id + '"' : id;
  }

  /** A further remedy for weight 0, which neither an undrain nor a repair changes. */
  private static String weightRemedy(String id, StatusReport.Service s) {
    List<StatusReport.Real> idle = missingForWeightZero(s);
    if (idle.isEmpty()) {
      return "";
    }
    StatusReport.Real r = idle.getFirst();
    String server = r.port() == 0 ? r.address() : Addresses.endpoint(r.address(), r.port());
    return r.weightSource() == null
        ? "; or give " + server + " a weight above 0"
        : "; or restore the file's settings with 'sluice reset server %s --service %s'"
            .formatted(server, typed(id));
  }

  /** The servers that a service without its quorum could use if their weight were not 0. */
  private static List<StatusReport.Real> missingForWeightZero(StatusReport.Service s) {
    return s.reals().stream()
        .filter(r -> s.state().lacksQuorum() && r.configuredWeight() == 0)
        .filter(r -> r.state() != ServerCondition.DOWN && !isDrained(r))
        .toList();
  }

  /** The servers of a service that are down, and why; empty: all are up. */
  public static String servers(StatusReport.Service s) {
    Map<String, List<String>> down = new LinkedHashMap<>();

    for (StatusReport.Real r : s.reals()) {
      if (r.state() == ServerCondition.DOWN) {
        String why = r.check() == null ? "" : r.check().evidence();
        down.computeIfAbsent(why, _ -> new ArrayList<>())
            .add(r.name() == null ? r.address() : r.name() + " at " + r.address());
      }
    }
    List<String> parts = new ArrayList<>();
    if (!down.isEmpty()) {
      parts.add(counted(down, s.reals().size()));
    } else if (s.reals().isEmpty()) {
      parts.add("it has no server");
    }
    if (s.state().lacksQuorum() && s.reals().stream().anyMatch(ServerTrouble::awaitsFirstCheck)) {
      parts.add("servers wait for their first check");
    }
    long drained = s.reals().stream().filter(ServerTrouble::isDrained).count();
    if (drained > 0 && s.state().lacksQuorum()) {
      parts.add("drained by an operator: " + drained + " of " + s.reals().size());
    }
    int idle = missingForWeightZero(s).size();
    if (idle > 0) {
      parts.add("set to weight 0: " + idle + " of " + s.reals().size());
    }
    fallback(s).ifPresent(parts::add);
    return String.join("; ", parts);
  }

  /** Who gets the clients in place of living servers; empty: nobody. */
  public static Optional<String> fallback(StatusReport.Service s) {
    if (s.sorryServerActive()) {
      return Optional.of("the sorry server takes all traffic");
    }
    return s.failOpenActive() ? Optional.of(FAILS_OPEN) : Optional.empty();
  }

  private static boolean isDrained(StatusReport.Real real) {
    return real.drain() != null || (real.state().isTakenOut() && !real.drainsItself());
  }

  /** {@code 2 of 3 servers are down (10.0.0.11, 10.0.0.12: connection refused)}. */
  private static String counted(Map<String, List<String>> down, int servers) {
    int all = down.values().stream().mapToInt(List::size).sum();
    String whys =
        down.entrySet().stream()
            .limit(NAMED)
            .map(e -> named(e.getValue()) + (e.getKey().isEmpty() ? "" : ": " + e.getKey()))
            .collect(Collectors.joining("; "));
    return all
        + " of "
        + servers
        + (servers == 1 ? " server" : " servers")
        + (all == 1 ? " is down (" : " are down (")
        + whys
        + (down.size() > NAMED ? "; …)" : ")");
  }

  private static String named(List<String> servers) {
    int more = servers.size() - NAMED;
    return more <= 0
        ? String.join(", ", servers)
        : String.join(", ", servers.subList(0, NAMED)) + " and " + more + " more";
  }
}
