package dev.sluice.lab;

import dev.sluice.lab.DemoOutput.EbpfFeature;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A pair of directors in front of a real Kubernetes control plane: a Service is created, its pods
 * are rolled, the master dies and the API server stops, while a client never stops requesting.
 */
public final class KubernetesDemo {
  private static final int STEPS = 4;
  private static final int INTERVAL_MILLIS = 20;
  private static final int TIMEOUT_MILLIS = 4_000;
  private static final int DOWNLOADS = 20;
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private final Lab lab;
  private final DemoOutput output;
  private final KubernetesCluster cluster;
  private final Director master;
  private final Director backup;
  private final List<KubernetesPod> pods = new ArrayList<>();
  private String address = "";

  KubernetesDemo(Lab lab, Path launcher, DemoOutput output) {
    this.lab = lab;
    this.output = output;
    output.expectSteps(STEPS);
    output.say(
        """
        sluice demo: a Kubernetes cluster on this machine, built from network namespaces

           client .9   control plane .5
              |           |
           ---+--+--------+----+-----------+---------+---  192.0.2.0/24
                 |             |           |         |
             director1     director2    node n1   node n2    with real kube-proxies
        """);
    cluster = new KubernetesCluster(lab, launcher);
    String block = "kubeconfig " + cluster.admin() + "\npool public 192.0.2.100-192.0.2.199\n";
    List<Director> pair = cluster.pair(block);
    master = pair.getFirst().start();
    backup = pair.getLast().start();
    output.observe(backup);
    output.say("\nThe directors have a VRRP instance 'cluster', connection_sync, and:\n");
    output.say(("kubernetes {\n" + ("carried_by cluster\n" + block).indent(4) + "}").indent(4));
    pods.add(cluster.pod("old1", 1, "web"));
    pods.add(cluster.pod("old2", 2, "web"));
  }

  List<Host> hosts() {
    return Stream.concat(cluster.hosts().stream(), Stream.of(master.host(), backup.host()))
        .toList();
  }

  /** Runs the whole show, and returns the exit status. */
  int run() {
    if (!output.step(
        lab,
        "A Service of type LoadBalancer is created",
        EbpfFeature.CONNECTION_SYNC,
        this::create)) {
      return output.summary();
    }
    Probe probe =
        Probe.start(
            cluster.client(), new Probe.Plan(address, 80, "/", INTERVAL_MILLIS, TIMEOUT_MILLIS, 0));
    output.traffic(probe);
    probe.awaitAnswers(20, DEADLINE);
    output.step(lab, "Its pods are replaced in a rolling update", () -> roll(probe));
    output.step(lab, "The master dies", () -> killMaster(probe));
    output.step(lab, "The API server is stopped", () -> stopApiServer(probe));
    Probe.Summary all = probe.summary(Long.MIN_VALUE);
    int status = output.summary();
    output.say(
        "The client sent %d requests, %d of them failed; its longest wait between two answers was %s."
            .formatted(all.requests(), all.failed(), DemoOutput.seconds(all.longestGap())));
    return status;
  }

  private String create() {
    output.watch(
        "both directors to connect to the API server",
        () ->
            master.isMaster("cluster", KubernetesCluster.VIP)
                && (backup.isInStep() || output.usesIpvs())
                && isConnected(master)
                && isConnected(backup));
    output.requireConnectionSync();
    long start = System.nanoTime();
    cluster.service("web", "web", "", ",'externalTrafficPolicy':'Local'");
    address = cluster.awaitAddress("web");
    output.watch("an answer", () -> get().startsWith("old"));
    Duration took = Duration.ofNanos(System.nanoTime() - start);
    awaitAnswersOf(pods);
    output.say(cluster.shell(cluster.control(), "kubectl get service web").orThrow().indent(11));
    output.say(master.verb("status").orThrow().indent(11));
    String answer = get();
    demand(
        answer.endsWith(" " + KubernetesCluster.CLIENT),
        "a pod did not see the client's address: " + answer);
    return "%s answered after %s; its pods see the client's address"
        .formatted(address, DemoOutput.seconds(took));
  }

  private static boolean isConnected(Director director) {
    return director.ask("status").get("kubernetes").get("connected").text().equals("true");
  }

  private String get() {
    return LabSockets.get(cluster.client(), null, address, 80, 200);
  }

  private void awaitAnswersOf(List<KubernetesPod> some) {
    for (KubernetesPod pod : some) {
      output.watch(pod.name() + " to answer", () -> get().startsWith(pod.name() + " "));
    }
  }

  /**
   * Each new pod is on the other node than the one that it replaces, so that nodes leave and
   * return.
   */
  private String roll(Probe probe) {
    for (int i = 0; i < pods.size(); i++) {
      KubernetesPod old = pods.get(i);
      pods.set(i, cluster.pod("new" + (i + 1), 2 - i, "web"));
      awaitAnswersOf(List.of(pods.get(i)));
      old.terminate();
      output.note(pods.get(i).name() + " is ready, " + old.name() + " is terminating");
      output.watch(
          old.name() + " to get no more requests",
          () -> {
            Probe.Summary recent =
                probe.summary(System.nanoTime() - Duration.ofSeconds(2).toNanos());
            return recent.requests() > 0 && !recent.perServer().containsKey(old.name());
          });
      old.remove();
    }
    return requests(probe);
  }

  private String killMaster(Probe probe) {
    List<LastingConnection> downloads =
        Stream.generate(() -> LastingConnection.open(cluster.client(), address, 80))
            .limit(DOWNLOADS)
            .toList();
    try {
      LastingConnection.awaitMore(downloads, DEADLINE);
      cluster.lan().cut(master.host());
      master.process().kill();
      output.note("director1 has lost its cable and its daemon");
      output.watch("director2 to take over", () -> backup.holds(address));
      LastingConnection.awaitMore(downloads, DEADLINE);
      return "director2 took over; 0 of %d downloads lost; %s"
          .formatted(DOWNLOADS, requests(probe));
    } finally {
      downloads.forEach(LastingConnection::close);
    }
  }

  private String stopApiServer(Probe probe) {
    cluster.stopApiServer();
    output.watch("director2 to notice that the API server is down", () -> !isConnected(backup));
    backup.ask("status").get("problems").items().stream()
        .filter(problem -> problem.get("code").text().equals("kubernetes_unreachable"))
        .forEach(problem -> output.note("director2: " + problem.get("summary").text()));
    return requests(probe);
  }

  /** Goes on for some more requests, and fails if one has failed since the last step. */
  private String requests(Probe probe) {
    long end = System.nanoTime();
    output.watch(
        "the last requests", () -> !probe.samples(end + TIMEOUT_MILLIS * 1_000_000L).isEmpty());
    return DemoOutput.noneFailed(output.outcomes());
  }

  private static void demand(boolean holds, String otherwise) {
    if (!holds) {
      throw new LabException(otherwise);
    }
  }
}
