package dev.sluice.discovery.kubernetes;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.config.model.forwarding.ConnectionLimits.LostServer;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.Kubernetes.Method;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.ServerNotification;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.discovery.kubernetes.ClusterService.Port;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the virtual servers of Services: one for each address and port. Equal parts are one object,
 * as thousands of Services have the same nodes; so a mapper is for one set of nodes.
 */
final class ServiceMapper {
  private static final Duration SECOND = Duration.ofSeconds(1);

  /** kube-proxy may learn of a pod a second after we do: that must not count as a failure. */
  private static final int RETRIES = 2;

  private static final ServerNotification QUIET =
      new ServerNotification(
          /* up= */ null, /* down= */ null, /* smtpAlert= */ false, /* snmpName= */ null);

  private final Scope scope;
  private final Checker.Pace pace;
  private final List<Checker.Url> healthz;
  private final Set<InetAddress> disputed;
  private final Map<InetAddress, List<Checker>> nodeChecks = new HashMap<>();
  private final Map<AllNodes, Servers> directNodes = new HashMap<>();

  /** The servers of direct routing with policy {@code Cluster} depend on nothing else. */
  private record AllNodes(int family, int port) {}

  private record Servers(List<RealServer> all, VirtualServer.Pool pool) {}

  /** Clients are not sent to a node at a {@code disputed} address, which a Service has. */
  ServiceMapper(Scope scope, Set<InetAddress> disputed) {
    this.disputed = disputed;
    this.scope = scope;
    Duration interval = scope.settings().delayLoop();
    pace = new Checker.Pace(interval, RETRIES, SECOND, interval, false);
    var ok = new BitSet();
    ok.set(200);
    // k3s binds the port to localhost, and clusters without kube-proxy have none.
    ok.set(Checker.Url.CLOSED_PORT);
    healthz = List.of(new Checker.Url("/healthz", null, ok, null));
  }

  List<VirtualServer> map(Allocation allocation, Cluster cluster) {
    List<VirtualServer> all = new ArrayList<>();
    for (InetAddress address : allocation.served()) {
      allocation.service().ports().stream()
          .limit(ServiceOptions.MOST_PORTS)
          .forEach(port -> all.add(map(allocation, address, port, cluster)));
    }
    return List.copyOf(all);
  }

  private VirtualServer map(
      Allocation allocation, InetAddress address, Port port, Cluster cluster) {
    ClusterService service = allocation.service();
    ServiceOptions options = allocation.options();
    int family = Addresses.width(address);
    boolean direct = options.method() == Method.DIRECT;
    Servers servers =
        direct && !service.isLocal()
            ? directNodes.computeIfAbsent(
                new AllNodes(family, port.port()), _ -> servers(allocation, family, port, cluster))
            : servers(allocation, family, port, cluster);
    return new VirtualServer(
        address,
        port.port(),
        port.protocol(),
        0,
        new VirtualServer.Scheduling(
            options.scheduler(),
            // Else the kernel's IPVS refuses the clients of a node with weight 0.
            List.of("sh", "mh").contains(options.scheduler())
                ? List.of(options.scheduler() + "-fallback")
                : List.of(),
            /* onePacket= */ false,
            /* hashed= */ false,
            Duration.ofSeconds(service.affinitySeconds()),
            0,
            /* persistenceEngine= */ null),
        Forwarding.by(direct ? ForwardingMethod.DR : ForwardingMethod.FULLNAT),
        servers.pool,
        limits(options.sourceRanges(), family, port.protocol()),
        QUIET,
        servers.all,
        service.id());
  }

  private ConnectionLimits limits(@Nullable List<Net> ranges, int family, Protocol protocol) {
    Path log = scope.settings().connectionLog();
    if (ranges == null && protocol != Protocol.UDP && log == null) {
      return ConnectionLimits.none();
    }
    List<Net> allow =
        ranges == null
            ? List.of()
            : ranges.stream().filter(n -> Addresses.width(n.address()) == family).toList();
    // An empty list would admit everybody.
    List<Net> deny =
        ranges != null && allow.isEmpty()
            ? List.of(new Net(Addresses.of(new byte[family / 8]), 0))
            : List.of();
    // A UDP client that keeps its port has to follow a pod that was replaced.
    LostServer lost = protocol == Protocol.UDP ? LostServer.RESCHEDULE : LostServer.STANDARD;
    return new ConnectionLimits(
        0,
        0,
        0,
        lost,
        allow,
        deny,
        0,
        0,
        ConnectionLimits.SynProxy.OFF,
        ConnectionLimits.none().drain(),
        false,
        log);
  }

  /** The nodes or pods that a Service is forwarded to, with those that are left out. */
  List<Backend> backends(Allocation allocation, int family, Cluster cluster) {
    return allocation.options().method() == Method.PODS
        ? Backend.pods(allocation.service(), family, cluster, scope)
        : Backend.nodes(
            allocation.service(),
            family,
            cluster,
            a -> scope.allowsServer(a) && !disputed.contains(a));
  }

  private Servers servers(Allocation allocation, int family, Port port, Cluster cluster) {
    Forwarding way = forwarding(allocation.options(), family, port.protocol());
    Map<InetAddress, RealServer> servers = new LinkedHashMap<>();
    Set<InetAddress> leaving = new HashSet<>();
    Set<InetAddress> notReady = new HashSet<>();
    // A replaced node may linger in the cluster with the address of its successor.
    List<Backend> backends = backends(allocation, family, cluster);
    Set<InetAddress> ofRegular =
        backends.stream()
            .filter(b -> b.note().isEmpty())
            .flatMap(b -> Stream.ofNullable(b.address()))
            .collect(Collectors.toSet());
    for (Backend backend : backends) {
      InetAddress address = backend.address();
      int target =
          switch (allocation.options().method()) {
            case DIRECT -> port.port();
            case NODEPORT -> port.nodePort();
            case PODS -> backend.ports().getOrDefault(port.name(), 0);
          };
      if (address == null
          || target == 0
          || (!backend.note().isEmpty() && ofRegular.contains(address))) {
        continue;
      }
      if (backend.leaving()) {
        leaving.add(address);
      }
      if (backend.notReady()) {
        notReady.add(address);
      }
      // A failed check takes the weight only: a node answers 503 while its last pod still serves.
      servers.putIfAbsent(
          address,
          new RealServer(
              address,
              target,
              Math.max(1, backend.weight()),
              way,
              RealServer.Thresholds.none(),
              /* inhibitOnFailure= */ true,
              /* alpha= */ false,
              checks(allocation, backend, address, port.protocol(), target, way),
              List.of(),
              QUIET,
              backend.weight() == 0 ? AdminState.DRAIN : null,
              ObjectNames.isName(backend.name()) ? backend.name() : null,
              /* replacedWeight= */ null));
    }
    PoolPolicy.Nodes nodes =
        allocation.options().method() == Method.PODS
            ? null
            : new PoolPolicy.Nodes(leaving, notReady);
    var policy = new PoolPolicy(Duration.ZERO, null, 0, List.of(), scope.tiers(), nodes);
    return new Servers(
        List.copyOf(servers.values()),
        new VirtualServer.Pool(
            /* alpha= */ false,
            /* omega= */ false,
            1,
            0,
            /* sorryServer= */ null,
            /* sorryServerInhibit= */ false,
            /* haSuspend= */ false,
            policy));
  }

  private Forwarding forwarding(ServiceOptions options, int family, Protocol protocol) {
    if (options.method() == Method.DIRECT) {
      return Forwarding.by(ForwardingMethod.DR);
    }
    // Version 1 is defined for TCP only, version 2 for UDP, too.
    boolean header =
        protocol == Protocol.TCP
            || (protocol == Protocol.UDP && options.proxyProtocol() == ClientAddress.PROXY_V2);
    return Forwarding.by(
        new FullNat(
            scope.settings().localAddresses().stream()
                .filter(a -> Addresses.width(a) == family)
                .toList(),
            header ? options.proxyProtocol() : ClientAddress.HIDDEN));
  }

  private List<Checker> checks(
      Allocation allocation,
      Backend backend,
      InetAddress address,
      Protocol protocol,
      int target,
      Forwarding way) {
    ClusterService service = allocation.service();
    if (backend.weight() == 0) {
      return List.of();
    }
    if (allocation.options().method() == Method.PODS) {
      // Readiness comes by the API server, which may be gone when a pod dies.
      var to =
          new Checker.Connection(
              address,
              target,
              /* bindAddress= */ null,
              0,
              /* bindInterface= */ null,
              0,
              SECOND,
              /* through= */ null,
              way.fullNat().tells());
      return protocol == Protocol.TCP ? List.of(new Checker.Tcp(to, pace)) : List.of();
    }
    // The Service's own check fails on a node whose pods are terminating.
    if (service.isLocal() && !backend.leaving()) {
      return healthz(address, service.healthCheckPort());
    }
    int port = scope.settings().nodeCheckPort();
    return port == 0 ? List.of() : nodeChecks.computeIfAbsent(address, _ -> healthz(address, port));
  }

  private List<Checker> healthz(InetAddress node, int port) {
    var to = new Checker.Connection(node, port, null, 0, null, 0, SECOND);
    return List.of(
        new Checker.Http(
            to,
            pace,
            /* tls= */ null,
            /* virtualHost= */ null,
            Checker.HttpVersion.HTTP_1_1,
            /* fastRecovery= */ true,
            healthz));
  }
}
