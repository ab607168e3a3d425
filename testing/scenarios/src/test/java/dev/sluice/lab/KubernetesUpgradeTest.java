package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** The upgrade of a real cluster, under continuous clients of all three methods. */
@Tag("long")
@Tag("netns")
@Tag("xdp")
@Isolated("a control plane takes both processors")
class KubernetesUpgradeTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private Lab lab;
  private LoggedExceptions exceptions;
  private LabKubernetesCluster cluster;
  private List<LabDirector> pair;
  private HttpTrafficProbe clients;
  private int markers;

  @AfterEach
  void stop() {
    if (lab != null) {
      lab.close();
      exceptions.assertNone();
    }
  }

  @Test
  void apiServersTokenAndNodesAreReplacedAndNoRequestFails() {
    Requirements.root();
    Assumptions.assumeTrue(
        LabKubernetesCluster.programs(Requirements.launcher()).isPresent(),
        LabKubernetesCluster.MISSING_PROGRAMS_MESSAGE);
    lab = Lab.open();
    exceptions = new LoggedExceptions(lab);
    lab.commandRunner(InProcessVerbs::run);
    cluster = new LabKubernetesCluster(lab, Requirements.launcher());
    shell(KubernetesTest.printed("kubernetes.md", "sh"));
    pair =
        cluster.createDirectorPair(
            "kubeconfig %s/kubeconfig\npool public 192.0.2.100-192.0.2.199\npod_network 10.244.0.0/16\n"
                .formatted(cluster.folder()));
    pair.forEach(LabDirector::start);
    List<SimulatedKubernetesPod> pods =
        List.of(cluster.pod("web1", 1, "web"), cluster.pod("web2", 2, "web"));
    startClients();

    for (int server = 0; server < 2; server++) {
      cluster.replaceApiServer();
      changeServices(1, 2);
    }
    rotateToken();
    changeServices(1, 2);
    replaceNode(1, pods.getFirst());
    replaceNode(2, pods.getLast());
    changeServices(3, 4);

    // A request that hangs is counted only when it times out.
    clients.awaitResponses(250, TIMEOUT);
    HttpTrafficProbe.Summary summary = clients.summary(Long.MIN_VALUE);
    System.out.println(summary);
    assertThat(summary.failures())
        .as(() ->
            "failed at "
                + clients.samples(Long.MIN_VALUE).stream()
                    .filter(s -> !s.ok())
                    .limit(20)
                    .map(s -> Instant.now().minusNanos(System.nanoTime() - s.startNanos()))
                    .toList()
                + pair.stream().map(d -> d.process().log()).toList())
        .isEmpty();
    assertThat(summary.perServer()).containsOnlyKeys("web1", "web2", "web3", "web4");
  }

  private void startClients() {
    cluster.service("local", "web", "", ",'externalTrafficPolicy':'Local'");
    List.of("direct", "nodeport", "pods")
        .forEach(
            method -> cluster.service(method, "web", "'sluice.dev/method':'" + method + "'", ""));
    changeServices(1, 2);
    List<String> addresses =
        Stream.of("local", "direct", "nodeport", "pods").map(cluster::awaitAddress).toList();
    pair.getFirst().awaitMaster("cluster", addresses.getFirst());
    for (String address : addresses) {
      lab.await(
          "answers of " + address,
          () ->
              IntStream.range(0, 10)
                  .allMatch(_ ->
                      LabSockets.get(cluster.client(), null, address, 80, 2000).startsWith("web")));
    }
    clients =
        HttpTrafficProbe.start(
            cluster.client(),
            new HttpTrafficProbe.Plan(String.join(",", addresses), 80, "/", 50, 10_000, 0));
    clients.awaitResponses(20, TIMEOUT);
  }

  private void rotateToken() {
    shell(
        """
        cp kubeconfig revoked
        cp kubeconfig next
        kubectl --kubeconfig next config set-credentials sluice --token="$(kubectl -n kube-system create token sluice)"
        mv next kubeconfig
        kubectl -n kube-system delete secret sluice
        """);
    lab.await(
        "the old token to be refused",
        () -> {
          clients.awaitResponses(40, TIMEOUT);
          return cluster
              .shell(cluster.control(), "kubectl --kubeconfig revoked get --raw /api/v1/nodes")
              .err()
              .contains("Unauthorized");
        });
  }

  private void replaceNode(int old, SimulatedKubernetesPod pod) {
    int next = cluster.startNode();
    SimulatedKubernetesPod _ = cluster.pod("web" + next, next, "web");
    changeServices(old, old + 1, next);
    cluster.api().patch("/api/v1/nodes/n" + old, "{'spec':{'unschedulable':true}}");
    pod.terminate();
    changeServices(old + 1, next);
    lab.await(
        "kube-proxy to leave the pod",
        () -> {
          long since = System.nanoTime();
          clients.awaitResponses(100, TIMEOUT);
          return !clients.summary(since).perServer().containsKey(pod.name());
        });
    pod.remove();
    cluster.removeNode(old);
  }

  /** Replaces a Service, and waits until both directors have the cluster's, on these nodes. */
  private void changeServices(int... nodes) {
    if (markers > 0) {
      cluster.api().delete(LabKubernetesCluster.SERVICES + "/marker" + markers);
    }
    cluster.service("marker" + ++markers, "web", "", "");
    Set<String> expected = new TreeSet<>();
    for (LenientJson service :
        cluster.api().get(LabKubernetesCluster.SERVICES).get("items").items()) {
      String name = service.get("metadata").get("name").text();
      if (service.get("spec").get("type").text().equals("LoadBalancer")) {
        expected.add(
            "default/"
                + name
                + " "
                + cluster.awaitAddress(name)
                + IntStream.of(nodes)
                    .mapToObj(n -> (name.equals("pods") ? "default/web" : "n") + n)
                    .toList());
      }
    }
    int all = cluster.api().get("/api/v1/nodes").get("items").items().size();
    for (LabDirector director : pair) {
      Await.until(
          expected + " at " + director,
          TIMEOUT,
          () -> {
            LenientJson status = director.query("status");
            return services(status).equals(expected)
                && status.get("kubernetes").get("connected").text().equals("true")
                && status.get("services").items().stream()
                    .allMatch(s -> s.get("reals").items().size() <= all);
          },
          () -> services(director.query("status")) + "\n" + lab.logs(30));
    }
  }

  private static Set<String> services(LenientJson status) {
    return status.get("services").items().stream()
        .map(s ->
            s.get("name").text()
                + " "
                + s.get("vip").text()
                + s.get("reals").items().stream()
                    .filter(r -> r.get("weight").number() > 0)
                    .map(r -> r.get("name").text())
                    .sorted()
                    .toList())
        .collect(Collectors.toSet());
  }

  private void shell(String script) {
    String _ = cluster.shell(cluster.control(), script).orThrow();
  }
}
