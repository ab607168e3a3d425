package dev.sluice.director;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.announce.AnnounceReports;
import dev.sluice.director.catalog.ClusterServices;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;

/** Gathers the problems of a director's parts. */
record DirectorProblems(Parts parts) {
  List<Problem> all(List<InetAddress> missing) {
    AnnounceReports announced = parts.announcements().reports();
    // Else a script of another instance's master may have added the address there.
    boolean onlyMaster =
        parts.instances().all().stream().allMatch(i -> i.state() == VrrpState.MASTER);
    return Stream.of(
            plane(),
            uncheckedNodes(),
            parts.localServers().problems(),
            missing.stream().map(vip -> unreachable(vip).criticalIf(onlyMaster)).toList(),
            announced == null ? List.<Problem>of() : announced.problems(),
            parts.floating().problems(),
            parts.instances().problems(),
            parts.fitness().problems(),
            parts.floatingRules().problems(),
            parts.handover().afterRestart().problems(),
            parts.site().problems(),
            parts.sites().problems(),
            parts.shared().problems(),
            parts.blocks().problems(),
            parts.standing().problems(),
            parts.drift().problems(),
            parts.drift().files().problems(),
            parts.revisions().problems(),
            parts.tables().problems())
        .flatMap(List::stream)
        .toList();
  }

  /** The services whose clients come to this director. */
  Stream<VirtualServer.Key> servedHere() {
    ServicePlan plan = parts.catalog().plan();
    List<VrrpStatus.Instance> instances = parts.instances().all();
    boolean backup =
        !instances.isEmpty() && instances.stream().noneMatch(i -> i.state() == VrrpState.MASTER);
    return Stream.concat(
            plan.pools().keySet().stream().flatMap(pool -> plan.members(pool).stream()),
            parts.sources().manual().stream().map(ServiceTable.Service::key))
        .filter(service ->
            switch (parts.addresses().serving(service)) {
              case MASTER, HELD, LOCAL -> true;
              case BY_MARK, UNKNOWN, UNRECOGNIZED -> !backup;
              case STANDBY, ELSEWHERE, WITHDRAWN, ABSENT, UNROUTED -> false;
            });
  }

  private List<Problem> plane() {
    Diagnosis fault = parts.plane().diagnosis();
    if (fault == null) {
      return List.of();
    }
    boolean clientsFail =
        servedHere().anyMatch(service -> parts.plane().unforwarded(service) != null);
    return List.of(
        ProblemCode.PLANE_FAILED
            .of(Subject.DIRECTOR, fault.prefixed("plane: "))
            .criticalIf(clientsFail));
  }

  private static Problem unreachable(InetAddress vip) {
    return ProblemCode.SERVICE_UNREACHABLE.of(
        Subject.address(vip),
        "virtual_server "
            + Addresses.text(vip)
            + ": no client can reach it, because neither a vrrp_instance nor an interface"
            + " has that address",
        "correct it, or add it to virtual_ipaddress");
  }

  private List<Problem> uncheckedNodes() {
    ClusterServices cluster = parts.sources().cluster();
    return cluster.isConfigured()
            && parts.catalog().all().stream()
                .anyMatch(pool -> cluster.has(pool.key()) && pool.failsOpen())
        ? List.of(
            ProblemCode.KUBERNETES_SERVICE.of(
                Subject.DIRECTOR,
                "kubernetes: no node of a Service passes its health check, so the nodes' Ready condition decides",
                "let the directors reach node_check_port and each healthCheckNodePort on the nodes; 'node_check_port 0' turns the first check off"))
        : List.of();
  }
}
