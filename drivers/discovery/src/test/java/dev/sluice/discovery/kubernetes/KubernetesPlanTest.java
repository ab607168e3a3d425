package dev.sluice.discovery.kubernetes;

import static dev.sluice.discovery.kubernetes.TestCluster.SCOPE;
import static dev.sluice.discovery.kubernetes.TestCluster.ip;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.HeapLimit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The virtual servers that follow from a cluster. */
class KubernetesPlanTest {
  private final TestCluster cluster = new TestCluster();
  private final TestCluster.Draft web = cluster.service("web").has("192.0.2.100");

  private VirtualServer service() {
    return cluster.plan().services().getFirst();
  }

  /** Each as "NAME:PORT WEIGHT|drained|leaving CHECKED-PORTS". */
  private List<String> servers() {
    return service().realServers().stream()
        .map(real ->
            "%s:%d %s %s"
                .formatted(
                    real.name(),
                    real.port(),
                    real.admin() != null
                        ? "drained"
                        : nodes().leaving().contains(real.address()) ? "leaving" : real.weight(),
                    real.checkers().stream()
                        .map(c ->
                            c instanceof Checker.Http http
                                ? http.connection().port()
                                : ((Checker.Tcp) c).connection().port())
                        .toList()))
        .toList();
  }

  @Test
  void policyClusterUsesAllNodesButThoseThatLeave() {
    assertThat(servers()).containsExactly("n1:80 1 [10256]", "n2:80 1 [10256]");
    assertThat(service().realServers()).allMatch(RealServer::inhibitOnFailure);
    cluster.node("n1", KubernetesNode.Exclusion.NONE, true);
    assertThat(servers()).containsExactly("n1:80 leaving [10256]", "n2:80 1 [10256]");
    cluster.node("n2", KubernetesNode.Exclusion.DELETION, false);
    assertThat(servers()).containsExactly("n1:80 leaving [10256]", "n2:80 leaving [10256]");
    cluster.node("n2", KubernetesNode.Exclusion.LABEL, false);
    assertThat(servers()).containsExactly("n1:80 leaving [10256]", "n2:80 drained []");
  }

  @Test
  void policyLocalWeighsNodesAndUsesTerminatingPodsLast() {
    web.local().annotate("sluice.dev/method", "nodeport");
    cluster.pods(
        "web", "a 10.244.1.2 n1 READY", "b 10.244.1.3 n1 READY", "c 10.244.2.2 n2 TERMINATING");
    assertThat(servers()).containsExactly("n1:30000 2 [31000]", "n2:30000 leaving [10256]");
    cluster.pods("web", "a 10.244.1.2 n1 NOT_READY", "c 10.244.2.2 n2 TERMINATING");
    assertThat(servers()).containsExactly("n1:30000 drained []", "n2:30000 leaving [10256]");
  }

  @Test
  void aPodInTwoSlicesCountsOnce() {
    web.local();
    cluster.pods("web", "a 10.244.1.2 n1 READY");
    cluster.mirror.setSlice(
        "ns/web-2", cluster.mirror.snapshot().slices().values().iterator().next().getFirst());
    assertThat(servers()).containsExactly("n1:80 1 [31000]");
  }

  @Test
  void endpointsCannotLeadOutOfThePodNetwork() {
    web.annotate("sluice.dev/method", "pods");
    cluster.pods(
        "web",
        "a 10.244.1.2 n1 READY",
        "b 127.0.0.1 n1 READY",
        "c 192.0.2.1 n1 READY",
        "\033 10.244.1.3 n1 READY");
    assertThat(servers()).containsExactly("ns/a:8080 1 [8080]", "null:8080 1 [8080]");
    assertThat(new KubernetesExplainer(cluster.plan()).ofServer("ns/c"))
        .containsExactly(
            "in ns/web, pod ns/c: its address 192.0.2.1 is not a pod's in any pod_network");
  }

  @Test
  void anAnnotationThatIsNotUnderstoodChangesNothing() {
    VirtualServer before = service();
    web.annotate("sluice.dev/scheduler", "rr\nnotify_up /bin/sh")
        .annotate("sluice.dev/proxy-protocol", "v2")
        .annotate("sluice.dev/metod", "pods")
        .annotate("sluice.dev/addresses", "x");
    assertThat(service()).isEqualTo(before);
    assertThat(cluster.plan().allocations().getFirst().problems()).hasSize(4);
    web.annotate("sluice.dev/scheduler", "maglev");
    assertThat(service().scheduling().scheduler()).isEqualTo("maglev");
  }

  @Test
  void theBlocksConnectionLogIsThatOfEachService() {
    KubernetesAddressPolicy logged =
        TestCluster.scope("pool main 192.0.2.100-192.0.2.109", "connection_log /log");
    assertThat(cluster.plan(logged).services().getFirst().limits().connectionLog())
        .hasToString("/log");
  }

  @Test
  void sourceRangesFailClosed() {
    web.annotate(
        "service.beta.kubernetes.io/load-balancer-source-ranges", "198.51.100.7/24, 2001:db8::/32");
    assertThat(service().limits().allow()).hasToString("[198.51.100.0/24]");
    for (String range : List.of("2001:db8::/32", "10.0.0.0/33", "everybody")) {
      web.ranges(range);
      assertThat(service().limits().allow()).isEmpty();
      assertThat(service().limits().deny()).hasToString("[0.0.0.0/0]");
    }
  }

  @Test
  void oneServiceCannotExhaustTheDirector() {
    web.annotate("sluice.dev/scheduler", "maglev")
        .ranges(IntStream.range(0, 200).mapToObj(i -> "10.0." + i + ".0/24").toArray(String[]::new))
        .ports(32);
    assertThat(service().scheduling().scheduler()).isEqualTo("maglev");
    assertThat(cluster.plan().allocations().getFirst().problems()).isEmpty();

    IntStream.range(0, 100).forEach(i -> web.annotate("sluice.dev/x" + i, ""));
    web.ports(10_000);
    KubernetesPlan plan = cluster.plan();
    assertThat(plan.services()).hasSize(1000);
    assertThat(service().scheduling().scheduler()).isEqualTo("sh");
    assertThat(service().limits().allow()).hasSize(10);
    assertThat(plan.allocations().getFirst().problems())
        .hasSizeLessThanOrEqualTo(10)
        .asString()
        .contains("first 1000 ports", "so sh is used", "first 10 source ranges", "is unknown");
  }

  @Test
  void hashesPassOverNodesThatGetNoClients() {
    for (String scheduler : List.of("sh", "mh")) {
      web.annotate("sluice.dev/scheduler", scheduler);
      assertThat(service().scheduling().flags()).containsExactly(scheduler + "-fallback");
    }
  }

  @Test
  void aServiceThatOutgrowsTheHeapKeepsItsServersAndDisplacesNoOther() {
    long room = 50_000;
    cluster.service("other").has("192.0.2.101");
    var before = new KubernetesPlan(SCOPE, cluster.mirror.snapshot(), Set.of(), room, null);
    assertThat(before.oversized()).isEmpty();
    web.ports(1000);
    var grown = new KubernetesPlan(SCOPE, cluster.mirror.snapshot(), Set.of(), room, before);
    assertThat(grown.oversized()).containsExactly(Map.entry("ns/web", 2000L));
    assertThat(grown.services()).hasSize(2).isEqualTo(before.services());
    var restarted = new KubernetesPlan(SCOPE, cluster.mirror.snapshot(), Set.of(), room, null);
    assertThat(restarted.services()).containsExactly(before.services().getLast());
    var roomy = new KubernetesPlan(SCOPE, cluster.mirror.snapshot(), Set.of(), 1 << 30, grown);
    assertThat(roomy.services()).hasSize(1001);
  }

  @Test
  void aClusterThatOutgrowsTheHeapKeepsItsLastState() {
    var mirror = new KubernetesObjectCache(new HeapLimit(15_000), () -> {});
    KubernetesNode node = cluster.mirror.snapshot().nodes().get("n1");
    assertThatIllegalStateException()
        .isThrownBy(() -> IntStream.range(0, 100).forEach(i -> mirror.setNode("n" + i, node)));
    assertThat(mirror.snapshot().nodes()).hasSize(5);
    assertThatIOException()
        .isThrownBy(mirror::requireComplete)
        .withMessageContaining("than the 10 that fit");
  }

  @Test
  void aPlanFromTheLastOneEqualsAFreshOneAndKeepsUnchangedObjects() {
    cluster.service("other").has("192.0.2.101").local();
    List<Runnable> changes =
        List.of(
            () -> cluster.pods("other", "a 10.244.1.2 n1 READY"),
            () -> cluster.node("n3", KubernetesNode.Exclusion.NONE, false),
            () -> web.port(81),
            () -> cluster.mirror.setSlice("ns/other-1", null),
            () -> cluster.mirror.setNode("n1", null),
            () -> cluster.mirror.setService("ns/other", null));
    KubernetesPlan plan = cluster.plan();
    for (Runnable change : changes) {
      List<VirtualServer> before = plan.services();
      change.run();
      plan = new KubernetesPlan(SCOPE, cluster.mirror.snapshot(), Set.of(), Long.MAX_VALUE, plan);
      assertThat(plan.services()).isEqualTo(cluster.plan().services()).isNotEqualTo(before);
      if (plan.services().getFirst().equals(before.getFirst())) {
        assertThat(plan.services().getFirst()).isSameAs(before.getFirst());
      }
    }
  }

  @Test
  void theStoredStateGivesTheSameCluster() {
    web.dualStack()
        .local()
        .ranges(" 10.0.0.0/8")
        .annotate("sluice.dev/pool", "a b\n%+ä")
        .has("192.0.2.100", "2001:db8:1::1");
    cluster.pods("web", " 10.244.1.2  READY", "b fd00::2 n2 TERMINATING");
    cluster.node("n2", KubernetesNode.Exclusion.DELETION, true);
    cluster.service("shared").annotate("sluice.dev/shared-address", "k");
    cluster.record(SCOPE);
    notReady("n3", "192.0.2.13");
    KubernetesSnapshot all = cluster.mirror.snapshot();
    String text = KubernetesSnapshotCodec.write(all);
    assertThat(KubernetesSnapshotCodec.read(text)).isEqualTo(all);
    assertThatRuntimeException()
        .isThrownBy(
            () -> KubernetesSnapshotCodec.read(text.substring(0, text.indexOf("TERMINATING"))));
  }

  @Test
  void whyExplainsServicesThatAreNotServed() {
    cluster.service("new");
    cluster.service("plain").ofClass("");
    var why = new KubernetesExplainer(cluster.plan());
    assertThat(why.ofService("ns/new", "nobody allocates"))
        .containsExactly("ns/new is pending: nobody allocates");
    assertThat(why.ofService("ns/plain", ""))
        .singleElement()
        .asString()
        .contains("also_without_class");
    assertThat(why.ofService("ns/none", "")).isEmpty();
  }

  private PoolPolicy.Nodes nodes() {
    return Objects.requireNonNullElse(
        service().pool().policy().nodes(), new PoolPolicy.Nodes(Set.of(), Set.of()));
  }

  private void notReady(String node, String address) {
    cluster.mirror.setNode(
        node,
        new KubernetesNode(
            node, List.of(ip(address)), KubernetesNode.Exclusion.NONE, false, false));
  }

  @Test
  void aNodeThatIsNotReadyIsMarkedUnlessItsSuccessorHasItsAddress() {
    notReady("n0", "192.0.2.11");
    notReady("n2", "192.0.2.12");
    assertThat(servers()).containsExactly("n1:80 1 [10256]", "n2:80 1 [10256]");
    assertThat(nodes().notReady()).containsExactly(ip("192.0.2.12"));
  }

  @Test
  void theStateOfAnEarlierVersionIsRead() {
    String text =
        """
        kubernetes 1
        node n1 1 192.0.2.11  false
        node n2 1 192.0.2.12  false
        service ns web uid-web v2 1 ours 1 32 false 1  TCP 80 30000 0 0 0  0 1 192.0.2.100 false
        """;
    assertThat(KubernetesSnapshotCodec.read(text)).isEqualTo(cluster.mirror.snapshot());
  }
}
