package dev.sluice.discovery.kubernetes;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.discovery.kubernetes.EndpointSlice.Endpoint;
import dev.sluice.discovery.kubernetes.EndpointSlice.State;
import dev.sluice.discovery.kubernetes.LoadBalancerService.Ingress;
import dev.sluice.discovery.kubernetes.LoadBalancerService.Port;
import dev.sluice.linux.HeapLimit;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A cluster with the nodes n1 and n2, and a director with the pools "main" (.100 to .103) and
 * "extra" (.200).
 */
final class TestCluster {
  static final KubernetesAddressPolicy SCOPE = scope(false);

  final KubernetesObjectCache mirror = new KubernetesObjectCache(HeapLimit.OF_PROCESS, () -> {});
  private final Map<String, Draft> drafts = new HashMap<>();
  private int services;

  TestCluster() {
    node("n1", KubernetesNode.Exclusion.NONE, false);
    node("n2", KubernetesNode.Exclusion.NONE, false);
  }

  static KubernetesAddressPolicy scope(boolean alsoWithoutClass) {
    var main =
        new Kubernetes.Pool(
            "main",
            List.of(
                new Kubernetes.Range(ip("192.0.2.100"), ip("192.0.2.103"), 0),
                Kubernetes.Range.of(new ConnectionLimits.Net(ip("2001:db8:1::"), 64))),
            false,
            null,
            List.of());
    var extra =
        new Kubernetes.Pool(
            "extra",
            List.of(new Kubernetes.Range(ip("192.0.2.200"), ip("192.0.2.200"), 0)),
            true,
            null,
            List.of());
    return new KubernetesAddressPolicy(
        new Kubernetes(
            Path.of("kubeconfig"),
            "web",
            List.of(main, extra),
            "ours",
            alsoWithoutClass,
            Kubernetes.Method.DIRECT,
            "wrr",
            List.of(new ConnectionLimits.Net(ip("10.244.0.0"), 16)),
            List.of(),
            Duration.ofSeconds(2),
            10256,
            null),
        Set.of(ip("192.0.2.103")),
        null,
        HostNetwork.UNKNOWN,
        "eth0");
  }

  /** The scope of a file with these lines in its block, and the unicast peer 192.0.2.2. */
  static KubernetesAddressPolicy scope(String... lines) {
    String text =
        """
        global_defs {
          dynamic_interfaces
        }
        vrrp_instance web {
          interface eth0
          virtual_router_id 1
          unicast_peer {
            192.0.2.2
          }
          virtual_ipaddress {
            192.0.2.10/24
          }
        }
        kubernetes {
          kubeconfig /k
          carried_by web
          load_balancer_class ours
        """;
    return Objects.requireNonNull(
        KubernetesAddressPolicy.of(
            ConfigLoader.parse(
                    "x", text + String.join("\n", lines) + "\n}\n", ConfigEnvironment.ofThisHost())
                .configuration(),
            Set.of()));
  }

  /** Writes the statuses that are due. */
  void record(KubernetesAddressPolicy scope) {
    for (ServiceAddressAllocation allocation : plan(scope).allocations()) {
      Draft draft = drafts.get(allocation.service().name());
      draft.status = allocation.status();
      draft.grant = allocation.grant();
      draft.put();
    }
  }

  static InetAddress ip(String text) {
    return InetAddress.ofLiteral(text);
  }

  void node(String name, KubernetesNode.Exclusion exclusion, boolean cordoned) {
    mirror.setNode(
        name,
        new KubernetesNode(
            name, List.of(ip("192.0.2.1" + name.substring(1))), exclusion, cordoned, true));
  }

  /** Sets the pods of a Service, each as "NAME ADDRESS NODE STATE". */
  void pods(String service, String... pods) {
    List<Endpoint> endpoints =
        Stream.of(pods)
            .map(pod -> pod.split(" ", -1))
            .map(w -> new Endpoint(ip(w[1]), w[0], w[2], State.valueOf(w[3])))
            .toList();
    mirror.setSlice(
        "ns/" + service + "-1", new EndpointSlice("ns/" + service, Map.of("", 8080), endpoints));
  }

  /** Adds a Service that is younger than those before; each call of its methods changes it. */
  Draft service(String name) {
    return new Draft(name, ++services).put();
  }

  final class Draft {
    private final String name;
    private final int created;
    private final Map<String, String> annotations = new HashMap<>();
    private String loadBalancerClass = "ours";
    private List<Integer> families = List.of(32);
    private List<String> ranges = List.of();
    private List<Ingress> status = List.of();
    private String loadBalancerIp = "";
    private int port = 80;
    private int ports = 1;
    private int healthCheckPort;
    private int version;
    private AddressGrant grant = AddressGrant.NONE;

    private Draft(String name, int created) {
      this.name = name;
      this.created = created;
    }

    Draft annotate(String key, String value) {
      annotations.put(key, value);
      return put();
    }

    Draft has(String... addresses) {
      status = Stream.of(addresses).map(a -> new Ingress(ip(a), false)).toList();
      return put();
    }

    Draft loadBalancerIp(String address) {
      loadBalancerIp = address;
      return put();
    }

    Draft ofClass(String other) {
      loadBalancerClass = other;
      return put();
    }

    Draft dualStack() {
      families = List.of(128, 32);
      return put();
    }

    Draft port(int other) {
      port = other;
      return put();
    }

    Draft ports(int count) {
      ports = count;
      return put();
    }

    Draft local() {
      healthCheckPort = 31000;
      return put();
    }

    Draft ranges(String... all) {
      ranges = List.of(all);
      return put();
    }

    private Draft put() {
      drafts.put(name, this);
      mirror.setService(
          "ns/" + name,
          new LoadBalancerService(
              "ns",
              name,
              "uid-" + name,
              "v" + ++version,
              created,
              loadBalancerClass,
              families,
              false,
              IntStream.range(port, port + ports)
                  .mapToObj(p -> new Port("", Protocol.TCP, p, 30000))
                  .toList(),
              healthCheckPort,
              0,
              ranges,
              loadBalancerIp,
              annotations,
              status,
              grant));
      return this;
    }
  }

  KubernetesPlan plan() {
    return plan(SCOPE);
  }

  KubernetesPlan plan(KubernetesAddressPolicy scope) {
    return new KubernetesPlan(scope, mirror.snapshot(), Set.of(), Long.MAX_VALUE, null);
  }
}
