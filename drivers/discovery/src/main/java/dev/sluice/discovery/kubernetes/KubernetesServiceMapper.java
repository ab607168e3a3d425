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
import dev.sluice.discovery.kubernetes.LoadBalancerService.Port;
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
 * Translates a Kubernetes Service into virtual servers, one for each address and port, with their
 * real servers and health checks.
 *
 * <p>Thousands of Services have the same nodes, so the mapper caches the nodes' server lists and
 * checks, and shares them between Services. A mapper is therefore valid for only one set of nodes,
 * and {@link KubernetesPlan} creates a new mapper when the nodes change. It runs on the core
 * thread.
 */
final class KubernetesServiceMapper {
  private static final Duration SECOND = Duration.ofSeconds(1);

  /**
   * The retries of a health check. kube-proxy may learn of a pod a second later than sluice does,
   * and that must not count as a failure.
   */
  private static final int RETRIES = 2;

  private static final ServerNotification NO_NOTIFICATION =
      new ServerNotification(
          /* up= */ null, /* down= */ null, /* smtpAlert= */ false, /* snmpName= */ null);

  private final KubernetesAddressPolicy scope;
  private final Checker.Pace checkTiming;
  private final List<Checker.Url> healthz;
  private final Set<InetAddress> disputed;
  private final Map<InetAddress, List<Checker>> nodeChecks = new HashMap<>();
  private final Map<AllNodes, Servers> directNodes = new HashMap<>();

  /**
   * The cache key for direct routing with policy {@code Cluster}, where the servers depend on
   * nothing else.
   */
  private record AllNodes(int family, int port) {}

  private record Servers(List<RealServer> all, VirtualServer.Pool pool) {}

  /**
   * Creates a mapper. {@code disputed} has the addresses that both a node and a Service claim; no
   * clients are sent to a node at such an address.
   */
  KubernetesServiceMapper(KubernetesAddressPolicy scope, Set<InetAddress> disputed) {
    this.disputed = disputed;
    this.scope = scope;
    Duration interval = scope.settings().delayLoop();
    checkTiming = new Checker.Pace(interval, RETRIES, SECOND, interval, false);
    var ok = new BitSet();
    ok.set(200);
    // Accept a closed port: k3s binds it to localhost, and clusters without kube-proxy do not have
    // it.
    ok.set(Checker.Url.CLOSED_PORT);
    healthz = List.of(new Checker.Url("/healthz", null, ok, null));
  }

  List<VirtualServer> map(ServiceAddressAllocation allocation, KubernetesSnapshot cluster) {
    List<VirtualServer> all = new ArrayList<>();
    for (InetAddress address : allocation.served()) {
      allocation.service().ports().stream()
          .limit(KubernetesServiceOptions.MAX_PORTS)
          .forEach(port -> all.add(map(allocation, address, port, cluster)));
    }
    return List.copyOf(all);
  }

  private VirtualServer map(
      ServiceAddressAllocation allocation,
      InetAddress address,
      Port port,
      KubernetesSnapshot cluster) {
    LoadBalancerService service = allocation.service();
    KubernetesServiceOptions options = allocation.options();
    int family = Addresses.width(address);
    boolean direct = options.method() == Method.DIRECT;
    Servers servers =
        direct && !service.hasLocalTrafficPolicy()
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
            // Without the fallback flag, the kernel's IPVS refuses the clients that hash to a node
            // with weight 0.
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
        NO_NOTIFICATION,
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
    // An empty allow list would admit everybody, so deny all clients if no range has this address
    // family.
    List<Net> deny =
        ranges != null && allow.isEmpty()
            ? List.of(new Net(Addresses.of(new byte[family / 8]), 0))
            : List.of();
    // Reschedule UDP, because a client that keeps its source port must follow when its pod is
    // replaced.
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

  /** Returns the nodes or pods of a Service, including those that get no clients. */
  List<KubernetesBackend> backends(
      ServiceAddressAllocation allocation, int family, KubernetesSnapshot cluster) {
    return allocation.options().method() == Method.PODS
        ? KubernetesBackend.pods(allocation.service(), family, cluster, scope)
        : KubernetesBackend.nodes(
            allocation.service(),
            family,
            cluster,
            a -> scope.allowsServer(a) && !disputed.contains(a));
  }

  private Servers servers(
      ServiceAddressAllocation allocation, int family, Port port, KubernetesSnapshot cluster) {
    Forwarding forwarding = forwarding(allocation.options(), family, port.protocol());
    Map<InetAddress, RealServer> servers = new LinkedHashMap<>();
    Set<InetAddress> leaving = new HashSet<>();
    Set<InetAddress> notReady = new HashSet<>();
    // A replaced node may linger in the cluster with the address of its successor.
    List<KubernetesBackend> backends = backends(allocation, family, cluster);
    Set<InetAddress> regularAddresses =
        backends.stream()
            .filter(b -> b.note().isEmpty())
            .flatMap(b -> Stream.ofNullable(b.address()))
            .collect(Collectors.toSet());
    for (KubernetesBackend backend : backends) {
      InetAddress address = backend.address();
      int target =
          switch (allocation.options().method()) {
            case DIRECT -> port.port();
            case NODEPORT -> port.nodePort();
            case PODS -> backend.ports().getOrDefault(port.name(), 0);
          };
      if (address == null
          || target == 0
          || (!backend.note().isEmpty() && regularAddresses.contains(address))) {
        continue;
      }
      if (backend.leaving()) {
        leaving.add(address);
      }
      if (backend.notReady()) {
        notReady.add(address);
      }
      // A failed check only sets the weight to 0, because a node responds with 503 while its last
      // pod still serves.
      servers.putIfAbsent(
          address,
          new RealServer(
              address,
              target,
              Math.max(1, backend.weight()),
              forwarding,
              RealServer.Thresholds.none(),
              /* inhibitOnFailure= */ true,
              /* alpha= */ false,
              checks(allocation, backend, address, port.protocol(), target, forwarding),
              List.of(),
              NO_NOTIFICATION,
              backend.weight() == 0 ? AdminState.DRAIN : null,
              ObjectNames.isName(backend.name()) ? backend.name() : null,
              /* replacedWeight= */ null,
              /* lastResort= */ false));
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

  private Forwarding forwarding(KubernetesServiceOptions options, int family, Protocol protocol) {
    if (options.method() == Method.DIRECT) {
      return Forwarding.by(ForwardingMethod.DR);
    }
    // Version 1 of the PROXY protocol is defined only for TCP, and version 2 also for UDP.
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
      ServiceAddressAllocation allocation,
      KubernetesBackend backend,
      InetAddress address,
      Protocol protocol,
      int target,
      Forwarding forwarding) {
    LoadBalancerService service = allocation.service();
    if (backend.weight() == 0) {
      return List.of();
    }
    if (allocation.options().method() == Method.PODS) {
      // Check pods directly: their readiness comes from the API server, which may be unreachable
      // when a pod dies.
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
              forwarding.fullNat().tells());
      return protocol == Protocol.TCP ? List.of(new Checker.Tcp(to, checkTiming)) : List.of();
    }
    // The Service's own check fails on a node whose pods are terminating.
    if (service.hasLocalTrafficPolicy() && !backend.leaving()) {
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
            checkTiming,
            /* tls= */ null,
            /* virtualHost= */ null,
            Checker.HttpVersion.HTTP_1_1,
            /* fastRecovery= */ true,
            healthz));
  }
}
