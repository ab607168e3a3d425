package dev.sluice.lab;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Implements {@code sluice demo kubernetes}, with a pair of directors in front of a real Kubernetes
 * control plane.
 *
 * <p>The steps create a Service of type LoadBalancer, replace its pods in a rolling update, kill
 * the master director, and stop the API server. Meanwhile a client sends requests continuously, and
 * none may fail. {@link DemoLauncher} runs the steps on one thread.
 */
public final class KubernetesDemo {
  private static final int STEPS = 4;
  private static final int INTERVAL_MILLIS = 20;
  private static final int TIMEOUT_MILLIS = 4_000;
  private static final int DOWNLOADS = 20;
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private final Lab lab;
  private final DemoStepRunner output;
  private final LabKubernetesCluster cluster;
  private final LabDirector master;
  private final LabDirector backup;
  private final List<SimulatedKubernetesPod> pods = new ArrayList<>();
  private String address = "";

  KubernetesDemo(Lab lab, Path launcher, DemoStepRunner output) {
    this.lab = lab;
    this.output = output;
    output.expectSteps(STEPS);
    output.print(
        """
        sluice demo: a Kubernetes cluster on this machine, built from network namespaces

           client .9   control plane .5
              |           |
           ---+--+--------+----+-----------+---------+---  192.0.2.0/24
                 |             |           |         |
             director1     director2    node n1   node n2    with real kube-proxies
        """);
    cluster = new LabKubernetesCluster(lab, launcher);
    String block =
        "kubeconfig " + cluster.adminKubeconfig() + "\npool public 192.0.2.100-192.0.2.199\n";
    List<LabDirector> pair = cluster.createDirectorPair(block);
    master = pair.getFirst().start();
    backup = pair.getLast().start();
    output.observe(backup);
    output.print("\nThe directors have a VRRP instance 'cluster', connection_sync, and:\n");
    output.print(("kubernetes {\n" + ("carried_by cluster\n" + block).indent(4) + "}").indent(4));
    pods.add(cluster.pod("old1", 1, "web"));
    pods.add(cluster.pod("old2", 2, "web"));
  }

  List<LabHost> hosts() {
    return Stream.concat(cluster.hosts().stream(), Stream.of(master.host(), backup.host()))
        .toList();
  }

  /** Runs all steps, and returns the exit status. */
  int run() {
    if (!output.step(lab, "A Service of type LoadBalancer is created", this::create)) {
      return output.summary();
    }
    HttpTrafficProbe probe =
        HttpTrafficProbe.start(
            cluster.client(),
            new HttpTrafficProbe.Plan(address, 80, "/", INTERVAL_MILLIS, TIMEOUT_MILLIS, 0));
    output.traffic(probe);
    probe.awaitResponses(20, DEADLINE);
    output.step(lab, "Its pods are replaced in a rolling update", () -> rollingUpdate(probe));
    output.step(lab, "The master dies", () -> killMaster(probe));
    output.step(lab, "The API server is stopped", () -> stopApiServer(probe));
    HttpTrafficProbe.Summary all = probe.summary(Long.MIN_VALUE);
    int status = output.summary();
    output.print(
        "The client sent %d requests, %d of them failed; its longest wait between two answers was %s."
            .formatted(all.requests(), all.failed(), DemoStepRunner.seconds(all.maxGap())));
    return status;
  }

  private String create() {
    output.awaitShowingTraffic(
        "both directors to connect to the API server",
        () ->
            master.isMaster("cluster", LabKubernetesCluster.VIP)
                && backup.isInSync()
                && isConnected(master)
                && isConnected(backup));
    long start = System.nanoTime();
    cluster.service("web", "web", "", ",'externalTrafficPolicy':'Local'");
    address = cluster.awaitAddress("web");
    output.awaitShowingTraffic("an answer", () -> get().startsWith("old"));
    Duration took = Duration.ofNanos(System.nanoTime() - start);
    awaitResponsesFrom(pods);
    output.print(cluster.shell(cluster.control(), "kubectl get service web").orThrow().indent(11));
    output.print(master.runCommand("status").orThrow().indent(11));
    String response = get();
    require(
        response.endsWith(" " + LabKubernetesCluster.CLIENT),
        "a pod did not see the client's address: " + response);
    return "%s answered after %s; its pods see the client's address"
        .formatted(address, DemoStepRunner.seconds(took));
  }

  private static boolean isConnected(LabDirector director) {
    return director.query("status").get("kubernetes").get("connected").text().equals("true");
  }

  private String get() {
    return LabSockets.get(cluster.client(), null, address, 80, 200);
  }

  private void awaitResponsesFrom(List<SimulatedKubernetesPod> some) {
    for (SimulatedKubernetesPod pod : some) {
      output.awaitShowingTraffic(
          pod.name() + " to answer", () -> get().startsWith(pod.name() + " "));
    }
  }

  /**
   * Replaces the pods one by one. Each new pod is on a different node than the pod that it
   * replaces, so that nodes leave the service and return.
   */
  private String rollingUpdate(HttpTrafficProbe probe) {
    for (int i = 0; i < pods.size(); i++) {
      SimulatedKubernetesPod old = pods.get(i);
      pods.set(i, cluster.pod("new" + (i + 1), 2 - i, "web"));
      awaitResponsesFrom(List.of(pods.get(i)));
      old.terminate();
      output.note(pods.get(i).name() + " is ready, " + old.name() + " is terminating");
      output.awaitShowingTraffic(
          old.name() + " to get no more requests",
          () -> {
            HttpTrafficProbe.Summary recent =
                probe.summary(System.nanoTime() - Duration.ofSeconds(2).toNanos());
            return recent.requests() > 0 && !recent.perServer().containsKey(old.name());
          });
      old.remove();
    }
    return requireNoFailedRequests(probe);
  }

  private String killMaster(HttpTrafficProbe probe) {
    List<LongLivedConnection> downloads =
        Stream.generate(() -> LongLivedConnection.open(cluster.client(), address, 80))
            .limit(DOWNLOADS)
            .toList();
    try {
      LongLivedConnection.awaitMore(downloads, DEADLINE);
      cluster.lan().cut(master.host());
      master.process().kill();
      output.note("director1 has lost its cable and its daemon");
      output.awaitShowingTraffic("director2 to take over", () -> backup.holds(address));
      LongLivedConnection.awaitMore(downloads, DEADLINE);
      return "director2 took over; 0 of %d downloads lost; %s"
          .formatted(DOWNLOADS, requireNoFailedRequests(probe));
    } finally {
      downloads.forEach(LongLivedConnection::close);
    }
  }

  private String stopApiServer(HttpTrafficProbe probe) {
    cluster.stopApiServer();
    output.awaitShowingTraffic(
        "director2 to notice that the API server is down", () -> !isConnected(backup));
    backup.query("status").get("problems").items().stream()
        .filter(problem -> problem.get("code").text().equals("kubernetes_unreachable"))
        .forEach(problem -> output.note("director2: " + problem.get("summary").text()));
    return requireNoFailedRequests(probe);
  }

  /**
   * Lets the client run for one more request timeout, and fails if a request has failed since the
   * previous step.
   */
  private String requireNoFailedRequests(HttpTrafficProbe probe) {
    long end = System.nanoTime();
    output.awaitShowingTraffic(
        "the last requests", () -> !probe.samples(end + TIMEOUT_MILLIS * 1_000_000L).isEmpty());
    return DemoStepRunner.requireNoFailures(output.outcomes());
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new LabException(otherwise);
    }
  }
}
