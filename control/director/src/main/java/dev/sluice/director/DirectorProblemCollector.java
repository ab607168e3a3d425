package dev.sluice.director;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.announce.AnnounceReporter;
import dev.sluice.director.catalog.KubernetesServiceSource;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;

/**
 * Collects the current problems of all parts of a director, as {@code sluice status} lists them. It
 * adds the problems that no single part reports: a failed data plane, unreachable VIPs, and
 * Kubernetes nodes that all fail their checks. {@link DirectorView} creates a collector for each
 * query, on the core thread.
 */
record DirectorProblemCollector(DirectorComponents parts) {
  /**
   * Returns all current problems.
   *
   * @param unreachableVips the service addresses that neither a VRRP instance nor an interface has
   */
  List<Problem> collect(List<InetAddress> unreachableVips) {
    AnnounceReporter announced = parts.announcements().reporter();
    // An unreachable VIP is critical only if all VRRP instances are MASTER here. Otherwise another
    // host is the master of some instance, and a notify script may have added the address there.
    boolean masterOfAll =
        parts.instances().all().stream().allMatch(i -> i.state() == VrrpState.MASTER);
    return Stream.of(
            planeProblems(),
            kubernetesNodeProblems(),
            parts.localServers().problems(),
            unreachableVips.stream()
                .map(vip -> unreachableProblem(vip).criticalIf(masterOfAll))
                .toList(),
            announced == null ? List.<Problem>of() : announced.problems(),
            parts.routeWatch().problems(),
            parts.floating().problems(),
            parts.instances().problems(),
            parts.arrivals().problems(),
            parts.preemptionGuard().problems(),
            parts.floatingRules().problems(),
            parts.handover().automaticUndrain().problems(),
            parts.siteHealth().problems(),
            parts.sites().problems(),
            parts.sharedOverrides().problems(),
            parts.blocks().problems(),
            parts.drainStatus().problems(),
            parts.drift().problems(),
            parts.drift().files().problems(),
            parts.drift().floating().problems(),
            parts.revisions().problems(),
            parts.maglevSync().problems())
        .flatMap(List::stream)
        .toList();
  }

  /**
   * Returns the services whose clients currently come to this director. If that is not known for a
   * service, as with a firewall mark, the service is included unless this director has VRRP
   * instances and none is MASTER.
   */
  Stream<VirtualServer.Key> locallyServedServices() {
    ServicePlan plan = parts.catalog().plan();
    List<VrrpStatus.Instance> instances = parts.instances().all();
    boolean backupOnly =
        !instances.isEmpty() && instances.stream().noneMatch(i -> i.state() == VrrpState.MASTER);
    return Stream.concat(
            plan.pools().keySet().stream().flatMap(pool -> plan.members(pool).stream()),
            parts.sources().manualServices().stream().map(ServiceTable.Service::key))
        .filter(service ->
            switch (parts.addresses().serving(service)) {
              case MASTER, HELD, LOCAL -> true;
              case BY_MARK, UNKNOWN, UNRECOGNIZED -> !backupOnly;
              case STANDBY, ELSEWHERE, WITHDRAWN, ABSENT, UNROUTED -> false;
            });
  }

  private List<Problem> planeProblems() {
    Diagnosis fault = parts.plane().diagnosis();
    if (fault == null) {
      return List.of();
    }
    boolean clientsFail =
        locallyServedServices()
            .anyMatch(service -> parts.plane().unforwardedReason(service) != null);
    return List.of(
        ProblemCode.PLANE_FAILED
            .of(Subject.DIRECTOR, fault.prefixed("plane: "))
            .criticalIf(clientsFail));
  }

  private static Problem unreachableProblem(InetAddress vip) {
    return ProblemCode.SERVICE_UNREACHABLE.of(
        Subject.address(vip),
        "virtual_server "
            + Addresses.text(vip)
            + ": no client can reach it, because neither a vrrp_instance nor an interface"
            + " has that address",
        "correct it, or add it to virtual_ipaddress");
  }

  private List<Problem> kubernetesNodeProblems() {
    KubernetesServiceSource cluster = parts.sources().kubernetes();
    return cluster.isConfigured()
            && parts.catalog().all().stream()
                .anyMatch(pool -> cluster.containsService(pool.key()) && pool.failsOpen())
        ? List.of(
            ProblemCode.KUBERNETES_SERVICE.of(
                Subject.DIRECTOR,
                "kubernetes: no node of a Service passes its health check, so the nodes' Ready condition decides",
                "let the directors reach node_check_port and each healthCheckNodePort on the nodes; 'node_check_port 0' turns the first check off"))
        : List.of();
  }
}
