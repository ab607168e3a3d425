package dev.sluice.bench.kubernetes;

import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.rig.Usage;
import dev.sluice.lab.Await;
import dev.sluice.lab.Director;
import dev.sluice.lab.Host;
import dev.sluice.lab.KubernetesCluster;
import dev.sluice.lab.KubernetesDemo;
import dev.sluice.lab.KubernetesPod;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabException;
import dev.sluice.lab.LabSockets;
import dev.sluice.lab.WebServer;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * How fast a director follows a cluster, what clients lose in its faults, and what memory it costs.
 */
public final class KubernetesBench {
  private static final int SERVICES = 2000;
  private static final int NODES = 100;

  /**
   * The pods of a Service; every second Service has the policy Local, and only their nodes as
   * servers.
   */
  private static final int PODS = 3;

  /** One web server answers the checks of all nodes, and must not take a processor. */
  private static final int CHECK_SECONDS = 30;

  private static final int ATTEMPT_MILLIS = 10;
  private static final String LOCAL = ",'externalTrafficPolicy':'Local'";
  private static final String SLICES =
      "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices";
  private static final Duration PATIENCE = Duration.ofMinutes(20);

  private final Run run;
  private final KubernetesCluster cluster;
  private final Director director;

  private KubernetesBench(Run run, Lab lab) {
    this.run = run;
    cluster = new KubernetesCluster(lab, run.launcher());
    cluster.client().ip("route", "add", "10.97.0.0/16", "dev", "eth0");
    director =
        Director.sluice(
            cluster.join("director", 1),
            run.launcher(),
            instance("") + block("pod_network 10.244.0.0/16"));
  }

  /** The steps of {@code sluice demo kubernetes}. */
  public static void faults(Run run) {
    try (Lab lab = Lab.open();
        Table table = run.table("event", "result")) {
      KubernetesDemo.measure(lab, run.launcher(), new PrintStream(OutputStream.nullOutputStream()))
          .forEach(table::row);
    }
  }

  /**
   * The times of changes, in a small cluster and in a large one, and the memory for the large one.
   */
  public static void changes(Run run) {
    try (Lab lab = Lab.open()) {
      new KubernetesBench(run, lab).measure();
    }
  }

  private static String instance(String excluded) {
    return "vrrp_instance cluster {\ninterface eth0\nvirtual_router_id 63\nvirtual_ipaddress {\n192.0.2.10/24\n}\n"
        + excluded
        + "}\n";
  }

  private String block(String line) {
    return "kubernetes {\nkubeconfig %s\ncarried_by cluster\npool all 10.97.0.0/16\ndelay_loop %d\n%s\n}\n"
        .formatted(cluster.admin(), CHECK_SECONDS, line);
  }

  private void measure() {
    director.start();
    KubernetesPod _ = cluster.pod("web1", 1, "web");
    KubernetesPod _ = cluster.pod("web2", 2, "web");
    try (Table table = run.figures("ms from a new Service to its first answer (target: 1,000)")) {
      table.row("full NAT to pods", newServices("pods"));
      // It sees the Service before its address and endpoints, and then rests.
      table.row("direct routing, kube-proxy's minSyncPeriod 1 s (default)", newServices("direct"));
      cluster.startProxies(Duration.ofMillis(100));
      table.row("direct routing, minSyncPeriod 100 ms", newServices("direct"));
    }
    restart(instance("") + block(""));
    replaceNodes();
    try (Table table = run.figures("ms from an endpoint's change to the plane (target: 200)")) {
      String probe = createProbe();
      table.row("1 Service", endpointChanges(probe));
      IntStream.range(0, SERVICES - 1).forEach(this::createService);
      awaitAll(() -> director.holds(address(SERVICES - 1)));
      Run.pass(run.seconds(CHECK_SECONDS, 10));
      table.row("%,d Services and %d nodes".formatted(SERVICES, NODES), endpointChanges(probe));
    }
    double grown = settledMegabytes();
    restart(instance("") + block(""));
    awaitAll(() -> director.holds(address(SERVICES - 1)));
    double started = settledMegabytes();
    cluster.stopApiServer();
    restart(asFile());
    awaitAll(() -> director.holds(address(0)));
    double file = settledMegabytes();
    try (Table table = run.table("the same services from", "MB", "more (target: 100)")) {
      table.row("a file", Math.round(file), "");
      table.row("the cluster, at the start", Math.round(started), Math.round(started - file));
      table.row("the cluster, created one by one", Math.round(grown), Math.round(grown - file));
    }
  }

  private void restart(String configuration) {
    Duration _ = director.process().terminate(PATIENCE);
    director.configure(configuration);
    director.start();
  }

  private void awaitAll(BooleanSupplier done) {
    Await.until(
        "all Services",
        PATIENCE,
        () -> {
          Run.pass(Duration.ofSeconds(2));
          return done.getAsBoolean();
        });
  }

  private double settledMegabytes() {
    Run.pass(run.seconds(120, 15));
    return Usage.megabytes(director.process());
  }

  /**
   * The first one warms up. kube-proxy applies changes at most once a second, so they come apart.
   */
  private Spread newServices(String method) {
    List<Double> times = new ArrayList<>();
    int rounds = run.number(20, 5);
    for (int i = 0; i <= rounds; i++) {
      String name = "new" + i;
      times.add(
          Run.millis(() -> {
            cluster.service(name, "web", "'sluice.dev/method':'" + method + "'", LOCAL);
            awaitAnswer(cluster.awaitAddress(name), true);
          }));
      Run.pass(Duration.ofSeconds(2));
    }
    IntStream.rangeClosed(0, rounds)
        .forEach(i -> cluster.api().delete(KubernetesCluster.SERVICES + "/new" + i));
    Run.pass(Duration.ofSeconds(2));
    return Spread.of(times.subList(1, times.size()));
  }

  private void awaitAnswer(String address, boolean wanted) {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (LabSockets.get(cluster.client(), null, address, 80, ATTEMPT_MILLIS)
            .matches("(web\\d|fleet) .*")
        != wanted) {
      if (System.nanoTime() - end > 0) {
        throw new LabException(address + " does not change:\n" + director.host().lab().logs(20));
      }
      Run.pass(Duration.ofMillis(2));
    }
  }

  /**
   * Nodes without kube-proxy, which would take both processors: one host takes every port of
   * theirs.
   */
  private void replaceNodes() {
    cluster.stopControllers();
    List.of("n1", "n2").forEach(node -> cluster.api().delete("/api/v1/nodes/" + node));
    Host fleet = cluster.join("fleet", 20);
    String _ =
        fleet.exec(
            "nft",
            "add table ip fleet; add chain ip fleet in { type nat hook prerouting priority dstnat; };"
                + " add rule ip fleet in ip protocol tcp redirect to :8080");
    var _ = WebServer.start(fleet, 8080, 0);
    for (int n = 0; n < NODES; n++) {
      fleet.address("eth0", node(n) + "/24");
      cluster.addNode("node" + n, node(n));
    }
  }

  private static String node(int number) {
    return "192.0.2." + (100 + number % NODES);
  }

  private String createProbe() {
    cluster.service("probe", "none", "", LOCAL);
    createSlice("probe", 0, 0);
    return cluster.awaitAddress("probe");
  }

  private void createService(int number) {
    cluster.service(
        "s" + number,
        "none",
        "'sluice.dev/addresses':'" + address(number + 1) + "'",
        ",'allocateLoadBalancerNodePorts':false" + (number % 2 == 0 ? LOCAL : ""));
    createSlice("s" + number, number, PODS);
  }

  private void createSlice(String service, int number, int pods) {
    cluster
        .api()
        .create(
            SLICES,
            "{'metadata':{'name':'%s','labels':{'kubernetes.io/service-name':'%s'}},'addressType':'IPv4','ports':[{'port':8080}],%s}"
                .formatted(service, service, endpoints(number, pods)));
  }

  private static String endpoints(int number, int pods) {
    return IntStream.range(0, pods)
        .mapToObj(i ->
            "{'addresses':['10.%d.%d.%d'],'nodeName':'node%d'}"
                .formatted(200 + i, number / 250, 1 + number % 250, (number + i) % NODES))
        .collect(Collectors.joining(",", "'endpoints':[", "]"));
  }

  /**
   * From the request that gives a Service its only endpoint to the first answer by that one's node.
   */
  private Spread endpointChanges(String address) {
    List<Double> times = new ArrayList<>();
    for (int i = 0; i <= run.number(30, 8); i++) {
      String endpoint = "{" + endpoints(i, 1) + "}";
      times.add(
          Run.millis(() -> {
            cluster.api().patch(SLICES + "/probe", endpoint);
            awaitAnswer(address, true);
          }));
      Run.pass(Duration.ofSeconds(1));
      cluster.api().patch(SLICES + "/probe", "{" + endpoints(i, 0) + "}");
      awaitAnswer(address, false);
      Run.pass(Duration.ofSeconds(1));
    }
    return Spread.of(times.subList(1, times.size()));
  }

  private static String address(int service) {
    return "10.97.%d.%d".formatted(service / 250, 1 + service % 250);
  }

  /** The same addresses, servers and checks. */
  private static String asFile() {
    var text =
        new StringBuilder(
            instance(
                IntStream.range(0, SERVICES)
                    .mapToObj(KubernetesBench::address)
                    .collect(Collectors.joining("\n", "virtual_ipaddress_excluded {\n", "\n}\n"))));
    for (int s = 0; s < SERVICES; s++) {
      boolean local = s % 2 == 0;
      text.append(
          "virtual_server %s 80 {\nname default/s%d\nlb_algo wrr\nlb_kind DR\nprotocol TCP\ninhibit_on_failure\ndelay_loop %d\n"
              .formatted(address(s), s, CHECK_SECONDS));
      for (int n = s; n < s + (local ? PODS : NODES); n++) {
        text.append(
            "real_server %s 80 {\nname node%d\nHTTP_GET {\nconnect_port %d\nurl {\npath /healthz\n}\n}\n}\n"
                .formatted(node(n), n % NODES, local ? 20_000 + s : 10_256));
      }
      text.append("}\n");
    }
    return text.toString();
  }
}
