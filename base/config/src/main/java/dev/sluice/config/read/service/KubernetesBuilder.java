package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.config.model.service.Kubernetes.Method;
import dev.sluice.config.model.service.Kubernetes.Pool;
import dev.sluice.config.model.service.Kubernetes.Range;
import dev.sluice.config.model.service.MarkMatch;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.ObjectNames;
import dev.sluice.linux.SpellingSuggestions;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of the {@code kubernetes} block, collects their values, and builds the
 * {@link Kubernetes} model. The block configures how Services of type LoadBalancer get addresses
 * from pools and how they are forwarded.
 */
public final class KubernetesBuilder extends BlockValues {
  public static final KeywordTable<KubernetesBuilder> TABLE = KeywordTable.named("kubernetes");

  private static final Setting<ConfigToken> KUBECONFIG =
      TABLE
          .value("kubeconfig", ValueTypes.token("FILE"))
          .absentIsError()
          .since("sluice")
          .meaning(
              "The API server and the account, in kubectl's format; the file's current context applies.");

  private static final Setting<ConfigToken> CARRIED_BY =
      TABLE
          .value("carried_by", ValueTypes.token("INSTANCE|announce"))
          .absentIsError()
          .since("sluice")
          .meaning(
              "The vrrp_instance that holds the addresses of Services, or the announce block.");

  private static final Setting<Pool> POOL =
      TABLE
          .value("pool", new PoolType(), KubernetesBuilder::rejectOverlappingPool)
          .absentIsError()
          .since("sluice")
          .meaning(
              "Addresses for Services; may be repeated. With on_request only for Services that ask for them, with namespaces only for Services in those. They go on the named interface, else on that of their subnet.");

  private static final Setting<String> LOAD_BALANCER_CLASS =
      TABLE
          .value("load_balancer_class", ValueTypes.text("NAME"))
          .byDefault("sluice.dev/lb")
          .absentIsError()
          .since("sluice")
          .meaning("Services with this loadBalancerClass are served.");

  private static final Setting<Boolean> ALSO_WITHOUT_CLASS =
      TABLE
          .value("also_without_class", ValueTypes.optionalBool())
          .byDefault(false)
          .since("sluice")
          .meaning("Services without a loadBalancerClass are served, too.");

  private static final Setting<Method> METHOD =
      TABLE
          .value(
              "method",
              ValueTypes.oneOf(
                  Map.of(
                      "direct", Method.DIRECT, "nodeport", Method.NODEPORT, "pods", Method.PODS)))
          .byDefault(Method.DIRECT)
          .absentIsError()
          .since("sluice")
          .meaning(
              "Direct routing to nodes, full NAT to node ports, or full NAT to pods, unless an annotation says otherwise.");

  private static final Setting<String> SCHEDULER =
      TABLE
          .value(
              "lb_algo",
              ValueTypes.oneOf(ValueTypes.identityMap(VirtualServer.Scheduling.SCHEDULERS)))
          .byDefault("wrr")
          .absentIsError()
          .since("sluice")
          .meaning("The scheduler, unless an annotation says otherwise.");

  private static final Setting<List<Net>> POD_NETWORK =
      TABLE
          .value("pod_network", new NetworkListType())
          .absentIsError()
          .since("sluice")
          .meaning(
              "The method pods forwards only to addresses in these networks; may be repeated.");

  private static final Setting<List<InetAddress>> SOURCE_ADDRESS =
      TABLE
          .value("local_address", new LocalAddressListType())
          .defaultText("as in a virtual_server")
          .absentIsError()
          .since("sluice")
          .meaning("The source addresses that full NAT uses on this machine; may be repeated.");

  private static final Setting<Duration> CHECK_INTERVAL =
      TABLE
          .value("delay_loop", ValueTypes.seconds("0.1", "3600"))
          .byDefault(Duration.ofSeconds(2))
          .absentIsError()
          .since("sluice")
          .meaning("Seconds between two health checks of a node or pod.");

  private static final Setting<Integer> NODE_CHECK_PORT =
      TABLE
          .value("node_check_port", ValueTypes.integer(0, 65535))
          .byDefault(10256)
          .absentIsError()
          .since("sluice")
          .meaning(
              "The port of kube-proxy's /healthz, checked with externalTrafficPolicy Cluster; 0: a node's Ready condition decides.");

  private static final Setting<Path> CONNECTION_LOG =
      TABLE
          .value("connection_log", AbsolutePathType.CONNECTION_LOG)
          .absentIsError()
          .since("sluice")
          .meaning("File that gets a line of JSON for each new connection of any Service.");

  private static final String ANNOUNCE = "announce";

  public KubernetesBuilder(TextSpan at) {
    super(null, at);
  }

  /**
   * Returns whether the Services' addresses are announced to routers, instead of being held by a
   * VRRP instance.
   */
  public boolean announces() {
    return has(CARRIED_BY) && get(CARRIED_BY).text().equals(ANNOUNCE);
  }

  /** Builds the model. Returns null, with an error, if a required setting or block is missing. */
  public @Nullable Kubernetes build(
      boolean hasAnnounce, Set<String> instances, ParseContext context) {
    ConfigToken kubeconfig = find(KUBECONFIG);
    ConfigToken carrier = find(CARRIED_BY);
    List<Pool> pools = all(POOL);
    if (kubeconfig == null) {
      return dropBlock(
          context,
          at,
          "kubernetes" + context.hasNo(this, "kubeconfig"),
          "kubeconfig /etc/sluice/kubeconfig");
    }
    if (pools.isEmpty()) {
      return dropBlock(
          context,
          at,
          "kubernetes" + context.hasNo(this, "pool"),
          "pool public 192.0.2.100-192.0.2.199");
    }
    if (carrier == null) {
      return dropBlock(
          context,
          at,
          "kubernetes" + context.hasNo(this, "carried_by"),
          "carried_by INSTANCE, or carried_by announce");
    }
    if (announces() && !hasAnnounce) {
      return dropBlock(
          context, carrier.at(), "there is no announce block", "add one; it may be empty");
    }
    if (!announces() && !instances.contains(carrier.text())) {
      return dropBlock(
          context,
          carrier.at(),
          context.describeMissingBlock("vrrp_instance", carrier.text(), ""),
          SpellingSuggestions.forConfigKeyword(carrier.text(), instances)
              .map(near -> "did you mean '" + near + "'?")
              .orElse("carried_by INSTANCE, or carried_by announce"));
    }
    if (get(METHOD) == Method.PODS && !has(POD_NETWORK)) {
      return dropBlock(
          context,
          at,
          "kubernetes has method pods, and no pod_network",
          "pod_network 10.244.0.0/16");
    }
    for (Pool pool : pools) {
      String device = pool.device();
      if (device != null
          && !announces()
          && !context.allowsMissingInterfaces()
          && !context.interfaceExists(device)) {
        context
            .diagnostics()
            .lint(
                at,
                "pool-interface",
                "pool " + pool.name() + ": there is no interface " + device,
                "its addresses are not served until there is",
                "correct the name; 'ip link' lists the interfaces");
      }
    }
    Path file = Path.of(kubeconfig.text());
    if (!context.environment().file(file).regular()) {
      context
          .diagnostics()
          .lint(
              kubeconfig.at(),
              "no-kubeconfig",
              "there is no file " + file,
              "the cluster is not reached until there is",
              "correct the path; 'sluice kubernetes-config' prints the account for it");
    }
    return new Kubernetes(
        file,
        announces() ? null : carrier.text(),
        pools,
        get(LOAD_BALANCER_CLASS),
        get(ALSO_WITHOUT_CLASS),
        get(METHOD),
        get(SCHEDULER),
        concat(POD_NETWORK),
        concat(SOURCE_ADDRESS),
        get(CHECK_INTERVAL),
        get(NODE_CHECK_PORT),
        find(CONNECTION_LOG));
  }

  private static @Nullable Kubernetes dropBlock(
      ParseContext context, TextSpan at, String message, String remedy) {
    context
        .diagnostics()
        .error(at, "kubernetes", message, "the kubernetes block is left out", remedy);
    return null;
  }

  private @Nullable Pool rejectOverlappingPool(Pool pool, LineArguments args) {
    for (Pool other : all(POOL)) {
      boolean overlaps =
          pool.ranges().stream().anyMatch(r -> other.contains(r.first()))
              || other.ranges().stream().anyMatch(r -> pool.contains(r.first()));
      if (overlaps || other.name().equals(pool.name())) {
        args.invalid(
            args.tokens().get(1),
            "pool-twice",
            overlaps
                ? "pool " + pool.name() + " overlaps pool " + other.name()
                : "there is a pool " + pool.name() + " already",
            "write each pool once, with all its ranges on one line");
        return null;
      }
    }
    return pool;
  }

  /**
   * Parses a {@code pool} line. Any error rejects the whole line, because Services would lose their
   * addresses if only a part of the pool were kept.
   */
  private static final class PoolType implements ValueType<Pool> {
    private static final Set<String> OPTIONS = Set.of("on_request", "interface", "namespaces");

    @Override
    public String syntax() {
      return "NAME FIRST-LAST|PREFIX… [on_request] [interface NAME] [namespaces NAME…]";
    }

    @Override
    public @Nullable Pool read(LineArguments args) {
      ConfigToken name = args.require("a name");
      if (name == null) {
        return null;
      }
      List<ConfigToken> words = new ArrayList<>(args.takeRemaining());
      List<ConfigToken> device = takeOption(words, "interface");
      List<ConfigToken> namespaceTokens = takeOption(words, "namespaces");
      boolean onRequest = words.removeIf(word -> word.text().equals("on_request"));
      if (!ObjectNames.isName(name.text()) || words.isEmpty()) {
        args.invalid(
            name,
            "not-a-pool",
            "a pool needs a name, and then its addresses",
            "pool public 192.0.2.100-192.0.2.199");
        return null;
      }
      List<Range> ranges = new ArrayList<>();
      for (ConfigToken word : words) {
        Range range = range(word.text());
        if (range == null || !isUnicast(range.first()) || !isUnicast(range.last())) {
          args.invalid(
              word,
              "not-a-range",
              "'"
                  + word.text()
                  + "' is not a range of addresses for Services, so the pool is left out",
              "192.0.2.100-192.0.2.199, 192.0.2.128/26 or 2001:db8::100/120; then on_request, interface NAME or namespaces NAME…");
          return null;
        }
        ranges.add(range);
      }
      if (!device.isEmpty() && device.size() != 2) {
        args.invalid(
            device.getFirst(),
            "not-a-pool",
            "interface needs one name",
            "pool public 192.0.2.100-192.0.2.199 interface eth1");
        return null;
      }
      List<String> namespaces =
          namespaceTokens.stream()
              .skip(1)
              .flatMap(word -> Stream.of(word.text().split(",", -1)))
              .filter(text -> !text.isEmpty())
              .toList();
      if (!namespaceTokens.isEmpty()
          && (namespaces.isEmpty()
              || !namespaces.stream()
                  .allMatch(text -> text.matches("(?!on-request$)[a-z0-9-]{1,63}")))) {
        args.invalid(
            namespaceTokens.getFirst(),
            "not-a-pool",
            "namespaces needs names of lower-case letters, digits and dashes",
            "pool public 192.0.2.100-192.0.2.199 on_request namespaces shop blog");
        return null;
      }
      return new Pool(
          name.text(),
          ranges,
          onRequest,
          device.isEmpty() ? null : device.getLast().text(),
          namespaces);
    }

    /**
     * Removes an option and its values from the tokens, and returns them. Returns an empty list if
     * the line lacks the option.
     */
    private static List<ConfigToken> takeOption(List<ConfigToken> words, String option) {
      int start = words.stream().map(ConfigToken::text).toList().indexOf(option);
      if (start < 0) {
        return List.of();
      }
      List<ConfigToken> taken = new ArrayList<>();
      do {
        taken.add(words.remove(start));
      } while (start < words.size() && !OPTIONS.contains(words.get(start).text()));
      return taken;
    }

    private static @Nullable Range range(String text) {
      int dash = text.indexOf('-');
      if (dash < 0) {
        MarkMatch.Net net = MarkMatchParser.parseNetwork(text);
        Range range = net == null ? null : Range.of(new Net(net.address(), net.bits()));
        // Reject a prefix with host bits, such as 192.0.2.100/24. Elsewhere that notation means one
        // address, not its whole network.
        return net != null && range != null && range.first().equals(net.address()) ? range : null;
      }
      InetAddress first = AddressLiterals.parse(text.substring(0, dash));
      InetAddress last =
          first == null ? null : PortAndRangeParser.parseRangeEnd(first, text.substring(dash + 1));
      Range range = first == null || last == null ? null : new Range(first, last, 0);
      return range != null && range.contains(range.last()) ? range : null;
    }

    private static boolean isUnicast(InetAddress address) {
      return !address.isAnyLocalAddress()
          && !address.isMulticastAddress()
          && !address.isLoopbackAddress()
          && !address.isLinkLocalAddress();
    }

    @Override
    public List<String> validExamples() {
      return List.of(
          "a 192.0.2.100-192.0.2.199",
          "a 192.0.2.128/26 2001:db8::100/120 on_request",
          "a 192.0.2.128/26 interface eth0 namespaces shop blog");
    }

    @Override
    public List<String> invalidExamples() {
      return List.of(
          "a",
          "a 192.0.2.9-192.0.2.1",
          "a 192.0.2.100/24",
          "a 127.0.0.0/8",
          "a 192.0.2.128/26 interface",
          "a 192.0.2.128/26 namespaces",
          "a 192.0.2.128/26 namespaces team-*",
          "192.0.2.0/24 192.0.3.0/24");
    }
  }
}
