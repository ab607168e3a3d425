package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.Inspection.VipUse;
import dev.sluice.api.rollout.Step.Verdict;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.rollout.VipProbe.Result;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.diagnose.symptom.ServerRemedy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Demands that new servers of direct routing accept the VIP. Their checks cannot show that, as they
 * go to the servers' own addresses.
 */
final class VipGate {
  /** A packet may be lost, or a server's hardware address not be known yet. */
  private static final int TRIES = 3;

  private final List<VipUse> uses;
  private final Baseline before;
  private final Function<List<VipProbe>, List<Result>> send;
  private final Map<VipProbe, VipUse> open = new LinkedHashMap<>();
  private final List<Verdict> decided = new ArrayList<>();
  private int tries;

  VipGate(List<VipUse> uses, Baseline before, Function<List<VipProbe>, List<Result>> send) {
    this.uses = uses;
    this.before = before;
    this.send = send;
  }

  /** Probes the servers that are still undecided. For when their checks have a verdict. */
  List<Verdict> verdicts(Health health) {
    Map<String, Service> services = new HashMap<>();
    health.services().forEach(service -> services.put(Health.nameOf(service), service));
    Function<VipUse, List<Real>> reals =
        use ->
            Stream.ofNullable(services.get(use.pool())).flatMap(s -> s.reals().stream()).toList();
    if (tries++ == 0) {
      uses.forEach(use -> begin(use, reals.apply(use)));
    }
    List<VipProbe> probes = List.copyOf(open.keySet());
    List<Result> results = probes.isEmpty() ? List.of() : send.apply(probes);
    Map<VipUse, List<Result>> witnessed = new HashMap<>();
    for (int i = 0; i < probes.size(); i++) {
      Result result = results.get(i);
      VipUse use = result == Result.ACCEPTED || tries >= TRIES ? open.remove(probes.get(i)) : null;
      if (use != null && result != Result.ACCEPTED) {
        List<Result> others = witnessed.computeIfAbsent(use, u -> witnesses(u, reals.apply(u)));
        decided.add(verdict(use, probes.get(i).server(), result, others));
      }
    }
    List<Verdict> all = new ArrayList<>(decided);
    open.forEach((probe, use) ->
        all.add(of(Verdict.Result.WAITING, probe.server() + " has not accepted " + use.service())));
    return all;
  }

  private void begin(VipUse use, List<Real> reals) {
    Set<String> servers = new LinkedHashSet<>(use.servers());
    if (use.discovers()) {
      reals.forEach(real -> servers.add(real.address()));
    }
    Set<String> out = outOfService(reals);
    for (String server : servers) {
      if (use.obstacle() != null) {
        decided.add(notVerified(use, server, use.obstacle()));
      } else if (out.contains(server)) {
        decided.add(notVerified(use, server, "it is down or in maintenance"));
      } else if (open.size() >= VipProbe.MOST) {
        decided.add(notVerified(use, server, "only " + VipProbe.MOST + " servers are probed"));
      } else {
        open.put(new VipProbe(server, use.vip(), use.port()), use);
      }
    }
  }

  private static Set<String> outOfService(List<Real> reals) {
    return Set.copyOf(
        reals.stream()
            .filter(real -> Baseline.fails(real) || real.shownState().endsWith("maintenance"))
            .map(Real::address)
            .toList());
  }

  /** How the servers fare that had the service's clients before. */
  private List<Result> witnesses(VipUse use, List<Real> reals) {
    Set<String> out = outOfService(reals);
    List<VipProbe> probes =
        use.witnesses().stream()
            .filter(s -> !out.contains(s) && reals.stream().anyMatch(r -> r.address().equals(s)))
            .map(server -> new VipProbe(server, use.vip(), use.port()))
            .toList();
    return probes.isEmpty() ? List.of() : send.apply(probes);
  }

  private Verdict verdict(VipUse use, String server, Result result, List<Result> witnesses) {
    // A firewall that admits only the clients, for instance, hides every server from the probe.
    if (result == Result.SILENT && Set.copyOf(witnesses).equals(Set.of(result))) {
      return notVerified(use, server, "the service's other servers ignore the probe, too");
    }
    if (result != Result.ROUTED && before.runsElsewhere(use)) {
      return notVerified(use, server, "it fails the probe, but other directors use it already");
    }
    String lacks = server + " does not accept " + use.service();
    return switch (result) {
      case ACCEPTED -> new Verdict(Verdict.Result.PASSED, List.of());
      case NOT_SENT ->
          notVerified(
              use, server, "the server is this director itself, or was not found on the link");
      case SILENT ->
          of(
              Verdict.Result.FAILED,
              lacks
                  + ": it lacks the VIP, or its firewall drops it; remedy: "
                  + ServerRemedy.addVip(server, use.vip()));
      case REFUSED ->
          of(
              Verdict.Result.FAILED,
              lacks
                  + ": it refuses the connection; remedy: let its service listen on all addresses");
      case ROUTED ->
          of(
              Verdict.Result.FAILED,
              lacks
                  + ": it is behind a router, and direct routing needs it on this director's link;"
                  + " remedy: correct its address, or use lb_kind TUN or NAT");
    };
  }

  private static Verdict notVerified(VipUse use, String server, String why) {
    return of(
        Verdict.Result.PASSED,
        "it is not verified that " + server + " accepts " + use.service() + ": " + why);
  }

  private static Verdict of(Verdict.Result result, String reason) {
    return new Verdict(result, List.of(reason));
  }
}
