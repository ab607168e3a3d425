package dev.sluice.rollout;

import dev.sluice.api.rollout.Inspection.VipUse;
import dev.sluice.api.rollout.Step.Verdict;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.rollout.VipProbe.Result;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.diagnose.symptom.HiddenVipRemedy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Verifies during a rollout that servers which are new, or are reached in a new way, answer the
 * packets of their service. Health checks cannot show that, because they go from the director's own
 * address to the servers' own addresses.
 *
 * <p>{@link TrialHealthGate} polls this class in the agent's {@code VERIFY} step. Each poll lets
 * the daemon probe the undecided servers, and a server fails after three unsuccessful probes. A
 * server is reported as not verified instead if the probe proves nothing, for example because the
 * service's existing servers ignore it too.
 */
final class VipAcceptanceGate {
  /**
   * How often a server is probed before it fails. A probe may be lost, or the server's MAC address
   * may not be known yet.
   */
  private static final int MAX_ATTEMPTS = 3;

  /** The ways whose probes have not begun. */
  private final List<VipUse> uses;

  private final HealthBaseline before;
  private final Function<List<VipProbe>, List<Result>> send;
  private final Map<VipProbe, VipUse> undecided = new LinkedHashMap<>();
  private final List<Verdict> decided = new ArrayList<>();
  private int attempts;
  private boolean usesIpvs;

  VipAcceptanceGate(
      List<VipUse> uses, HealthBaseline before, Function<List<VipProbe>, List<Result>> send) {
    this.uses = new ArrayList<>(uses);
    this.before = before;
    this.send = send;
  }

  /**
   * Probes the servers that are still undecided, and returns the results so far. Call this once
   * their health checks have passed.
   */
  List<Verdict> poll(DirectorHealth health) {
    Map<String, Service> services = new HashMap<>();
    health.services().forEach(service -> services.put(DirectorHealth.nameOf(service), service));
    Function<VipUse, List<Real>> reals =
        use ->
            Stream.ofNullable(services.get(use.pool())).flatMap(s -> s.reals().stream()).toList();
    usesIpvs = health.usesIpvs();
    // A new director may become master only during its trial.
    List<VipUse> due =
        uses.stream().filter(use -> !isLeftToMaster(use, services.get(use.pool()))).toList();
    uses.removeAll(Set.copyOf(due));
    due.forEach(use -> begin(use, reals.apply(use)));
    attempts = due.isEmpty() ? attempts + 1 : 1;
    List<VipProbe> probes = List.copyOf(undecided.keySet());
    List<Result> results = probes.isEmpty() ? List.of() : send.apply(probes);
    Map<VipUse, List<Result>> existingServerResults = new HashMap<>();
    for (int i = 0; i < probes.size(); i++) {
      Result result = results.get(i);
      VipUse use = Objects.requireNonNull(undecided.get(probes.get(i)));
      if (result == Result.ACCEPTED) {
        undecided.remove(probes.get(i));
      } else if (attempts >= MAX_ATTEMPTS || use.way() != null) {
        List<Result> others =
            existingServerResults.computeIfAbsent(
                use, u -> probeExistingServers(u, reals.apply(u)));
        Verdict verdict = evaluate(use, probes.get(i).server(), result, others);
        // Tunnels and NAT often prove nothing, and that should not delay the trial.
        if (attempts >= MAX_ATTEMPTS || verdict.result() == Verdict.Result.PASSED) {
          undecided.remove(probes.get(i));
          decided.add(verdict);
        }
      }
    }
    List<Verdict> all = new ArrayList<>(decided);
    undecided.forEach((probe, use) ->
        all.add(of(Verdict.Result.WAITING, probe.server() + " has not accepted " + use.service())));
    uses.forEach(use ->
        all.add(
            of(
                Verdict.Result.PASSED,
                "NAT for "
                    + use.service()
                    + " is not verified here, because only its master can probe it")));
    return all;
  }

  /** Returns whether the probe is for a backup to skip, which is not the servers' gateway. */
  private static boolean isLeftToMaster(VipUse use, @Nullable Service service) {
    return use.translates() && (service == null || service.clientsStayAway());
  }

  private void begin(VipUse use, List<Real> reals) {
    Set<String> servers = new LinkedHashSet<>(use.servers());
    if (use.discovers()) {
      reals.forEach(real -> servers.add(real.address()));
    }
    Set<String> out = outOfService(reals);
    if (use.way() != null) {
      // The daemon watches the tunnels to other sites itself, and these get no clients yet.
      reals.stream().filter(Real::reserve).map(Real::address).forEach(servers::remove);
    }
    for (String server : servers) {
      if (use.obstacle() != null) {
        decided.add(notVerified(use, server, use.obstacle()));
      } else if (out.contains(server)) {
        decided.add(notVerified(use, server, "it is down or in maintenance"));
      } else if (undecided.size() >= VipProbe.MAX_PROBES) {
        decided.add(
            notVerified(use, server, "only " + VipProbe.MAX_PROBES + " servers are probed"));
      } else {
        undecided.put(new VipProbe(server, use.vip(), use.port(), use.way()), use);
      }
    }
  }

  private static Set<String> outOfService(List<Real> reals) {
    return Set.copyOf(
        reals.stream()
            .filter(real -> HealthBaseline.isFailing(real) || real.inMaintenance())
            .map(Real::address)
            .toList());
  }

  /** Probes the servers that had the service's clients before the change, for comparison. */
  private List<Result> probeExistingServers(VipUse use, List<Real> reals) {
    Set<String> out = outOfService(reals);
    List<VipProbe> probes =
        use.witnesses().stream()
            .filter(s -> !out.contains(s) && reals.stream().anyMatch(r -> r.address().equals(s)))
            .map(server -> new VipProbe(server, use.vip(), use.port(), use.witnessWay()))
            .toList();
    return probes.isEmpty() ? List.of() : send.apply(probes);
  }

  private Verdict evaluate(VipUse use, String server, Result result, List<Result> witnesses) {
    // If the existing servers ignore the probe too, it proves nothing. For example, their firewall
    // may admit only the clients.
    if ((result == Result.SILENT || (result == Result.REFUSED && use.translates()))
        && Set.copyOf(witnesses).equals(Set.of(result))) {
      return notVerified(
          use, server, "the service's other servers ignore or refuse the probe, too");
    }
    if ((result != Result.ROUTED || use.way() != null) && before.runsElsewhere(use)) {
      return notVerified(use, server, "it fails the probe, but has been in use already");
    }
    String lacks = server + " does not accept " + use.service();
    if (use.way() != null && use.way().translates()) {
      return evaluateNat(use, use.way(), server, result, witnesses);
    }
    if (use.way() != null && (result == Result.SILENT || result == Result.ROUTED)) {
      boolean othersAnswer = use.witnessWay() != null && witnesses.contains(Result.ACCEPTED);
      return result == Result.SILENT || othersAnswer
          ? of(
              Verdict.Result.FAILED,
              lacks
                  + " through the tunnel: it lacks the tunnel or the VIP, or a firewall drops the"
                  + " packets; remedy: on "
                  + server
                  + ", run 'sluice realserver add "
                  + use.vip()
                  + " --tunnel --persist'")
          : notVerified(
              use, server, "it ignores the probe, which a firewall on the way may have dropped");
    }
    return switch (result) {
      case ACCEPTED -> Verdict.of(Verdict.Result.PASSED, List.of());
      case NOT_SENT ->
          notVerified(
              use, server, "the server is this director itself, or was not found on the link");
      case SILENT ->
          of(
              Verdict.Result.FAILED,
              lacks
                  + ": it lacks the VIP, or its firewall drops it; remedy: "
                  + HiddenVipRemedy.addVip(server, use.vip()));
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

  private Verdict evaluateNat(
      VipUse use, VipProbe.Way way, String server, Result result, List<Result> witnesses) {
    if (result == Result.REFUSED) {
      return of(
          Verdict.Result.FAILED,
          "%s refuses connections to port %d for %s; remedy: correct the port, or start the service there"
              .formatted(server, use.port(), use.service()));
    }
    if (result != Result.SILENT) {
      return notVerified(
          use, server, "the probe cannot be sent from here, or gets no answer at all");
    }
    if (Boolean.TRUE.equals(way.full())) {
      return of(
          Verdict.Result.FAILED,
          "%s answers this director, but not a local address of %s; remedy: correct local_address, or the server's route and firewall for it"
              .formatted(server, use.service()));
    }
    if (usesIpvs) {
      return notVerified(
          use,
          server,
          "its replies bypass this director, unless the firewall masquerades the clients");
    }
    // The server may have routes for its clients alone.
    if (way.clients().isEmpty() && !witnesses.contains(Result.ACCEPTED)) {
      return notVerified(
          use,
          server,
          "its default route does not seem to lead through this director, and no recent client shows which route it needs");
    }
    return of(
        Verdict.Result.FAILED,
        "%s does not reply to the clients of %s through this director, as NAT requires; remedy: use lb_kind FNAT; or, unless the server is a director itself, make the director its gateway to the clients"
            .formatted(server, use.service()));
  }

  private static Verdict notVerified(VipUse use, String server, String why) {
    return of(
        Verdict.Result.PASSED,
        "it is not verified that " + server + " accepts " + use.service() + ": " + why);
  }

  private static Verdict of(Verdict.Result result, String reason) {
    return Verdict.of(result, List.of(reason));
  }
}
