package dev.sluice.discovery.kubernetes;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.config.model.service.Kubernetes.Method;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The options that a Kubernetes Service requests through its annotations and fields, including the
 * annotations of MetalLB and kube-vip. {@link ServiceAddressAllocator} parses them with {@link
 * #of}. An invalid value is reported as a {@link KubernetesServiceProblem}, and the default applies
 * instead. An invalid source range admits no clients.
 *
 * @param addresses the requested addresses, or null if the request is invalid, in which case no
 *     address is allocated
 * @param pool the requested pool, or empty for any pool
 * @param sharingKey the key that lets Services share an address, or empty if there is none
 * @param sourceRanges the networks of the admitted clients, or null to admit all
 */
public record KubernetesServiceOptions(
    @Nullable List<InetAddress> addresses,
    String pool,
    String sharingKey,
    String scheduler,
    Method method,
    ClientAddress proxyProtocol,
    @Nullable List<Net> sourceRanges,
    List<KubernetesServiceProblem> problems) {

  private static final String KUBE_VIP = "kube-vip.io/loadbalancerIPs";

  // The annotations that request addresses. In this list and the next two, the first annotation
  // that is present applies.
  private static final List<String> ADDRESSES =
      List.of(
          "sluice.dev/addresses",
          "metallb.io/loadBalancerIPs",
          "metallb.universe.tf/loadBalancerIPs",
          KUBE_VIP);
  private static final List<String> POOL =
      List.of("sluice.dev/pool", "metallb.io/address-pool", "metallb.universe.tf/address-pool");
  private static final List<String> SHARING =
      List.of(
          "sluice.dev/shared-address",
          "metallb.io/allow-shared-ip",
          "metallb.universe.tf/allow-shared-ip");
  private static final String SCHEDULER = "sluice.dev/scheduler";
  private static final String METHOD = "sluice.dev/method";
  private static final String PROXY = "sluice.dev/proxy-protocol";
  private static final String RANGES = "service.beta.kubernetes.io/load-balancer-source-ranges";

  private static final Set<String> KNOWN =
      Stream.of(ADDRESSES, POOL, SHARING, List.of(SCHEDULER, METHOD, PROXY, RANGES))
          .flatMap(List::stream)
          .collect(Collectors.toUnmodifiableSet());

  private static final Map<String, String> SCHEDULERS =
      VirtualServer.Scheduling.SCHEDULERS.stream().collect(Collectors.toMap(s -> s, s -> s));

  // This limit and the following ones keep a user who may create one Service from exhausting the
  // directors that all Services share. Each port is a virtual server, with its own real servers,
  // access list and schedule.
  static final int MAX_PORTS = 1000;
  private static final int MAX_RANGES = 1000;
  private static final int MAX_RANGES_OF_ALL_PORTS = 10_000;
  private static final int MAX_MAGLEV_PORTS = 32;

  /**
   * The limit of problems for one Service. Each problem is written as an Event, and other Services
   * wait for their addresses meanwhile.
   */
  private static final int MAX_PROBLEMS = 10;

  /**
   * Returns whether sluice needs an annotation. That includes unknown {@code sluice.dev/}
   * annotations, so that misspellings can be reported.
   */
  public static boolean isRelevant(String annotation) {
    return KNOWN.contains(annotation) || annotation.startsWith("sluice.dev/");
  }

  /**
   * Parses an IP address literal, or returns null if the text is anything else. No name is looked
   * up.
   */
  public static @Nullable InetAddress address(String text) {
    try {
      InetAddress address = text.indexOf('%') < 0 ? InetAddress.ofLiteral(text) : null;
      // Reject the other forms that the JDK accepts: "1", "010.0.0.1", brackets, and IPv4-mapped
      // IPv6 addresses.
      boolean plain =
          address instanceof Inet6Address
              ? !text.startsWith("[")
              : address != null && Addresses.text(address).equals(text);
      return plain ? address : null;
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  static KubernetesServiceOptions of(LoadBalancerService service, Kubernetes settings) {
    var reader = new Reader(service, new ArrayList<>());
    if (service.ports().size() > MAX_PORTS) {
      reader.invalid(
          "only the first " + MAX_PORTS + " ports are served; move the others to another Service");
    }
    service.annotations().keySet().stream()
        .filter(name -> !KNOWN.contains(name))
        .sorted()
        .limit(MAX_PROBLEMS / 2)
        .forEach(name ->
            reader.invalid(
                "the annotation "
                    + KubernetesServiceProblem.quote(name)
                    + " is unknown, and is ignored"));
    Method method = reader.method(settings);
    String sharingKey = reader.first(SHARING);
    return new KubernetesServiceOptions(
        reader.addresses(),
        reader.first(POOL),
        // kube-vip lets Services share an address by asking for the same one.
        sharingKey.isEmpty() && service.annotations().containsKey(KUBE_VIP) ? KUBE_VIP : sharingKey,
        reader.scheduler(settings),
        method,
        reader.proxyProtocol(method),
        reader.sourceRanges(),
        reader.problems.stream().limit(MAX_PROBLEMS).toList());
  }

  private record Reader(LoadBalancerService service, List<KubernetesServiceProblem> problems) {
    void invalid(String text) {
      problems.add(new KubernetesServiceProblem("InvalidConfiguration", text));
    }

    String first(List<String> names) {
      return names.stream()
          .map(name -> service.annotations().getOrDefault(name, "").strip())
          .filter(value -> !value.isEmpty())
          .findFirst()
          .orElse("");
    }

    <T> T choice(String annotation, Map<String, T> values, T otherwise) {
      String token = first(List.of(annotation));
      T value = values.get(token);
      if (value == null && !token.isEmpty()) {
        invalid(
            "%s: %s is unknown, and is ignored; write one of %s"
                .formatted(
                    annotation,
                    KubernetesServiceProblem.quote(token),
                    String.join(", ", new TreeSet<>(values.keySet()))));
      }
      return value == null ? otherwise : value;
    }

    String scheduler(Kubernetes settings) {
      String scheduler = choice(SCHEDULER, SCHEDULERS, settings.scheduler());
      if (service.ports().size() <= MAX_MAGLEV_PORTS
          || !List.of("maglev", "mh").contains(scheduler)) {
        return scheduler;
      }
      invalid(
          "the scheduler %s takes too much memory for more than %d ports, so sh is used; set %s to another one"
              .formatted(scheduler, MAX_MAGLEV_PORTS, SCHEDULER));
      return "sh";
    }

    Method method(Kubernetes settings) {
      Method method =
          choice(
              METHOD,
              Map.of("direct", Method.DIRECT, "nodeport", Method.NODEPORT, "pods", Method.PODS),
              settings.method());
      boolean reachesPods = !settings.podNetworks().isEmpty();
      if (method == Method.PODS && !reachesPods) {
        invalid(
            METHOD
                + ": 'pods' is ignored, because the director's kubernetes block has no pod_network");
        method = settings.method();
      }
      if (method == Method.NODEPORT
          && service.ports().stream().anyMatch(port -> port.nodePort() == 0)) {
        if (reachesPods) {
          return Method.PODS;
        }
        invalid(
            "a port has no nodePort, and is not served; set allocateLoadBalancerNodePorts, or give the director a pod_network");
      }
      return method;
    }

    ClientAddress proxyProtocol(Method method) {
      ClientAddress version =
          choice(
              PROXY,
              Map.of("v1", ClientAddress.PROXY_V1, "v2", ClientAddress.PROXY_V2),
              ClientAddress.HIDDEN);
      if (version != ClientAddress.HIDDEN && method == Method.DIRECT) {
        invalid(PROXY + " is ignored with direct routing; set " + METHOD + " to nodeport or pods");
        return ClientAddress.HIDDEN;
      }
      return version;
    }

    @Nullable List<InetAddress> addresses() {
      String annotated = first(ADDRESSES);
      String text = annotated.isEmpty() ? service.loadBalancerIp().strip() : annotated;
      List<InetAddress> all = new ArrayList<>();
      for (String token : text.isEmpty() ? new String[0] : text.split(",", -1)) {
        InetAddress address = address(token.strip());
        if (address == null
            || !service.families().contains(Addresses.width(address))
            || all.stream().anyMatch(other -> Addresses.width(other) == Addresses.width(address))) {
          invalid(
              "the requested address "
                  + KubernetesServiceProblem.quote(text)
                  + " is not valid; write at most one address for each of the Service's ipFamilies, with a comma between");
          return null;
        }
        all.add(address);
      }
      return List.copyOf(all);
    }

    @Nullable List<Net> sourceRanges() {
      String annotated = first(List.of(RANGES));
      List<String> texts =
          service.sourceRanges().isEmpty() && !annotated.isEmpty()
              ? List.of(annotated.split(",", -1))
              : service.sourceRanges();
      int ports = Math.clamp(service.ports().size(), 1, MAX_PORTS);
      int maxRanges = Math.min(MAX_RANGES, MAX_RANGES_OF_ALL_PORTS / ports);
      if (texts.size() > maxRanges) {
        invalid(
            "only the first "
                + maxRanges
                + " source ranges admit clients; join them into larger ones");
      }
      List<Net> nets = new ArrayList<>();
      for (String text : texts.subList(0, Math.min(texts.size(), maxRanges))) {
        Net net = net(text.strip());
        if (net == null) {
          invalid(
              "the source range "
                  + KubernetesServiceProblem.quote(text)
                  + " is not valid, and admits nobody; write ADDRESS/LENGTH");
        } else {
          nets.add(net);
        }
      }
      return texts.isEmpty() ? null : nets.stream().distinct().toList();
    }

    private static @Nullable Net net(String text) {
      String[] parts = text.split("/", -1);
      InetAddress address = address(parts[0]);
      if (address == null || parts.length != 2 || !parts[1].matches("[0-9]{1,3}")) {
        return null;
      }
      int bits = Integer.parseInt(parts[1]);
      return bits > Addresses.width(address)
          ? null
          : new Net(Kubernetes.Range.of(new Net(address, bits)).first(), bits);
    }
  }
}
