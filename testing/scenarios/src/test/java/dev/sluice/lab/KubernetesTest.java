package dev.sluice.lab;

import static dev.sluice.lab.LabKubernetesCluster.CLIENT;
import static dev.sluice.lab.LabKubernetesCluster.SERVICES;
import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Services of a real cluster behind a pair of directors, with the cases of Kubernetes' own
 * test/e2e/network/loadbalancer.go. One cluster serves all; those that break it come last.
 */
@Tag("netns")
@Tag("xdp")
@Isolated("a control plane takes both processors")
@ExtendWith(LabExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("rest")
class KubernetesTest {
  private static final int LAST = Order.DEFAULT + 1;
  private static final String LOCAL = ",'externalTrafficPolicy':'Local'";
  private static final String TO_PODS = "'sluice.dev/method':'pods'";
  private static final String TO_NODE_PORTS = "'sluice.dev/method':'nodeport'";
  private static final String OTHER_CLIENT = "192.0.2.8";
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private Lab lab;
  private LabKubernetesCluster cluster;
  private KubernetesAdminClient api;
  private LabDirector first;
  private LabDirector second;
  private SimulatedKubernetesPod web1;

  @BeforeAll
  void start(Lab shared) {
    Path launcher = Requirements.launcher();
    Assumptions.assumeTrue(
        LabKubernetesCluster.programs(launcher).isPresent(),
        LabKubernetesCluster.MISSING_PROGRAMS_MESSAGE);
    lab = shared;
    cluster = new LabKubernetesCluster(lab, launcher);
    api = cluster.api();
    cluster.client().address("eth0", OTHER_CLIENT + "/24");
    String _ = cluster.shell(cluster.control(), printed("kubernetes.md", "sh")).orThrow();
    List<LabDirector> pair =
        cluster.createDirectorPair(
            """
            kubeconfig %s
            pool public 192.0.2.100-192.0.2.199 2001:db8::100/120
            pool tiny 192.0.2.200 on_request
            pool hosts 192.0.2.1-192.0.2.2 192.0.2.5-192.0.2.6 on_request
            pool closed 192.0.2.201 namespaces other
            pod_network 10.244.0.0/16
            delay_loop 1
            """
                .formatted(cluster.folder().resolve("kubeconfig")));
    first = pair.getFirst().start();
    second = pair.getLast().start();
    web1 = cluster.pod("web1", 1, "web");
    SimulatedKubernetesPod _ = cluster.pod("web2", 2, "web");
    first.awaitMaster("cluster", LabKubernetesCluster.VIP);
  }

  @Test
  void typeAndPortsChangeAndNothingBlocksDeletion() {
    // Text outside ASCII breaks fabric8's watch, unless the plugin sees to it.
    cluster.service("mutable", "web", "'description':'\\u00e4\\u4e2d'", "");
    String address = cluster.awaitAddress("mutable");
    awaitServers(address, 80, "web1", "web2");
    LenientJson service = api.get(SERVICES + "/mutable");
    assertThat(service.get("metadata").get("finalizers").items()).isEmpty();
    assertThat(ipMode("mutable")).isEqualTo("VIP");
    await(
        "the Event",
        () -> kubectl("describe service mutable"),
        text -> text.matches("(?s).*EnsuredLoadBalancer .* sluice.* assigned " + address + "\n.*"));

    patch(
        "mutable",
        "{'spec':{'ports':[{'name':'t','port':81,'targetPort':8080},{'name':'u','port':81,'targetPort':8080,'protocol':'UDP'}]}}");
    awaitServers(address, 81, "web1", "web2");
    await("an answer by UDP", () -> ask(0, address, 81), answer -> answer.startsWith("web"));
    awaitAnswer(CLIENT, address, 80, "refused");
    assertThat(cluster.addresses("mutable")).containsExactly(address);

    patch("mutable", "{'spec':{'selector':{'app':'none'}}}");
    awaitAnswer(CLIENT, address, 81, "refused");
    patch("mutable", "{'spec':{'externalTrafficPolicy':'Local'}}");
    awaitWeights("mutable", Map.of());
    awaitAnswer(CLIENT, address, 81, "refused");
    await("why", () -> why("service", "default/mutable"), text -> text.contains("has no pods"));

    patch(
        "mutable",
        "{'spec':{'type':'ClusterIP','loadBalancerClass':null,'selector':{'app':'web'}}}");
    lab.await("the address to go", () -> !first.holds(address));
    patch("mutable", "{'spec':{'type':'LoadBalancer','loadBalancerClass':'sluice.dev/lb'}}");
    String again = cluster.awaitAddress("mutable");
    awaitServers(again, 81, "web1", "web2");
    api.delete(SERVICES + "/mutable");
    assertThat(api.has(SERVICES + "/mutable")).isFalse();
    lab.await("the address to go", () -> !first.holds(again));
    assertThat(first.process().log()).containsOnlyOnce("kubernetes: connected");
  }

  /** By node ports, for which kube-proxy does not enforce them. */
  @Test
  void sourceRangesAreEnforced() {
    cluster.service(
        "ranges", "web", TO_NODE_PORTS, ",'loadBalancerSourceRanges':[' 192.0.2.9/32']");
    String address = cluster.awaitAddress("ranges");
    awaitAnswer(CLIENT, address, 80, "web");
    assertThat(get(OTHER_CLIENT, address, 80)).isEqualTo("silent");
    patch("ranges", "{'spec':{'loadBalancerSourceRanges':['192.0.2.8/31']}}");
    awaitAnswer(OTHER_CLIENT, address, 80, "web");
    patch("ranges", "{'spec':{'loadBalancerSourceRanges':['2001:db8::/32']}}");
    awaitAnswer(CLIENT, address, 80, "silent");
    patch("ranges", "{'spec':{'loadBalancerSourceRanges':null}}");
    awaitAnswer(CLIENT, address, 80, "web");
  }

  @Test
  void affinityIsSwitchedUnderBothPolicies() {
    for (String policy : List.of("", LOCAL)) {
      String name = policy.isEmpty() ? "sticky" : "sticky-local";
      cluster.service(name, "web", "", policy + ",'sessionAffinity':'ClientIP'");
      String address = cluster.awaitAddress(name);
      awaitWeights(name, Map.of("n1", 1L, "n2", 1L));
      awaitAnswer(CLIENT, address, 80, "web");
      await(
          "one pod",
          () -> servers(address, 80),
          pods -> pods.equals(Set.of("web1")) || pods.equals(Set.of("web2")));
      patch(name, "{'spec':{'sessionAffinity':'None'}}");
      awaitServers(address, 80, "web1", "web2");
    }
  }

  @Test
  void fullNatGoesToPodsWithoutNodePortsAndCanSendProxyHeaders() {
    cluster.service(
        "natted", "web", TO_NODE_PORTS, LOCAL + ",'allocateLoadBalancerNodePorts':false");
    String address = cluster.awaitAddress("natted");
    awaitWeights("natted", Map.of("default/web1", 1L, "default/web2", 1L));
    awaitServers(address, 80, "web1", "web2");
    assertThat(
            Stream.generate(() -> LabSockets.get(cluster.client(), null, address, 80, 20_000))
                .limit(20))
        .as("no allocated address is a local one")
        .allMatch(answer -> answer.endsWith(" " + LabKubernetesCluster.VIP));

    patch(
        "natted",
        "{'metadata':{'annotations':{'sluice.dev/proxy-protocol':'v1'}},'spec':{'allocateLoadBalancerNodePorts':true}}");
    awaitWeights("natted", Map.of("n1", 1L, "n2", 1L));
    await(
        "a PROXY header",
        () -> get(CLIENT, address, 80),
        answer -> answer.endsWith(" proxied:" + CLIENT));
    await("ipMode", () -> ipMode("natted"), "Proxy"::equals);
  }

  @Test
  void udpFromOnePortFollowsAReplacedPod() {
    SimulatedKubernetesPod old = cluster.pod("dns1", 1, "dns");
    String ports = ",'ports':[{'port':53,'targetPort':8080,'protocol':'UDP'}]";
    cluster.service("dns", "dns", "", LOCAL + ports);
    cluster.service("dns-pods", "dns", TO_PODS, ports);
    List<String> addresses = List.of(cluster.awaitAddress("dns"), cluster.awaitAddress("dns-pods"));
    // A flow that reaches a node before kube-proxy's rules can keep its untranslated conntrack
    // entry, so other ports wait for those rules.
    addresses.forEach(address -> await("dns1", () -> ask(0, address, 53), "dns1"::equals));
    addresses.forEach(address -> await("dns1", () -> ask(5353, address, 53), "dns1"::equals));
    SimulatedKubernetesPod _ = cluster.pod("dns2", 2, "dns");
    old.remove();
    addresses.forEach(address -> await("dns2", () -> ask(5353, address, 53), "dns2"::equals));
  }

  @Test
  void policyLocalShowsClientsAndWeighsNodesInBothFamilies() {
    SimulatedKubernetesPod _ = cluster.pod("local1", 1, "local");
    cluster.service("local", "local", "", LOCAL + ",'ipFamilyPolicy':'RequireDualStack'");
    String address = cluster.awaitAddress("local");
    awaitWeights("local", Map.of("n1", 1L));
    awaitAnswer(CLIENT, address, 80, "local1 " + CLIENT);
    awaitAnswer("2001:db8::9", cluster.addresses("local").get(1), 80, "local1 2001:db8::9");
    assertThat(why("real", "n2"))
        .containsPattern("default/local.*, node n2: it has no pod of the Service");
    SimulatedKubernetesPod _ = cluster.pod("local2", 2, "local");
    SimulatedKubernetesPod _ = cluster.pod("local3", 2, "local");
    awaitWeights("local", Map.of("n1", 1L, "n2", 2L));
    awaitServers(address, 80, "local1", "local2", "local3");
    await(
        "an answer to a pod",
        () -> LabSockets.get(web1.host(), null, address, 80, 1000),
        answer -> answer.matches("local[23] .*"));
  }

  @Test
  void aRollingUpdateLosesNothing() {
    SimulatedKubernetesPod old = cluster.pod("roll1", 1, "roll");
    cluster.service("roll", "roll", "", LOCAL);
    cluster.service("roll-pods", "roll", TO_PODS, "");
    List<String> addresses =
        List.of(cluster.awaitAddress("roll"), cluster.awaitAddress("roll-pods"));
    addresses.forEach(address -> awaitServers(address, 80, "roll1"));
    List<LongLivedConnection> downloads =
        addresses.stream().map(a -> LongLivedConnection.open(cluster.client(), a, 80)).toList();
    HttpTrafficProbe probe =
        HttpTrafficProbe.start(
            cluster.client(),
            new HttpTrafficProbe.Plan(String.join(",", addresses), 80, "/", 20, 20_000, 0));
    probe.awaitResponses(10, TIMEOUT);

    SimulatedKubernetesPod _ = cluster.pod("roll2", 2, "roll");
    addresses.forEach(address -> awaitServers(address, 80, "roll1", "roll2"));
    old.terminate();
    awaitWeights("roll", Map.of("n1", 0L, "n2", 1L));
    awaitWeights("roll-pods", Map.of("default/roll1", 0L, "default/roll2", 1L));
    assertThat(why("real", "default/roll1"))
        .contains(
            "it is terminating; it keeps its connections", "node n1: its pods are terminating")
        .doesNotContain("operator");
    LongLivedConnection.awaitMore(downloads, TIMEOUT);
    downloads.forEach(LongLivedConnection::close);
    old.remove();
    probe.awaitResponses(50, TIMEOUT);
    probe.kill();
    assertThat(probe.summary(Long.MIN_VALUE).failures()).isEmpty();
  }

  @Test
  void cordonedAndExcludedNodesKeepTheirConnections() {
    cluster.service("nodes", "web", "", "");
    String address = cluster.awaitAddress("nodes");
    awaitWeights("nodes", Map.of("n1", 1L, "n2", 1L));
    awaitServers(address, 80, "web1", "web2");
    List<LongLivedConnection> downloads =
        Stream.generate(() -> LongLivedConnection.open(cluster.client(), address, 80))
            .limit(2)
            .toList();
    String label =
        "{'metadata':{'labels':{'node.kubernetes.io/exclude-from-external-load-balancers':%s}}}";
    try {
      api.patch("/api/v1/nodes/n1", "{'spec':{'unschedulable':true}}");
      awaitWeights("nodes", Map.of("n1", 0L, "n2", 1L));
      LongLivedConnection.awaitMore(downloads, TIMEOUT);
      api.patch("/api/v1/nodes/n2", label.formatted("''"));
      awaitWeights("nodes", Map.of("n1", 1L, "n2", 0L));
      LongLivedConnection.awaitMore(downloads, TIMEOUT);
      assertThat(why("service", "default/nodes"))
          .contains("node n1: it is cordoned", "node n2: it has the label");
    } finally {
      api.patch("/api/v1/nodes/n1", "{'spec':{'unschedulable':null}}");
      api.patch("/api/v1/nodes/n2", label.formatted("null"));
      downloads.forEach(LongLivedConnection::close);
    }
  }

  @Test
  void aFullPoolAndAConflictAreReported() {
    cluster.service("a-older", "web", "'metallb.io/address-pool':'tiny'", "");
    assertThat(cluster.awaitAddress("a-older")).isEqualTo("192.0.2.200");
    cluster.service("b-waiting", "web", "'sluice.dev/pool':'tiny'", "");
    await(
        "the Event",
        () -> kubectl("describe service b-waiting"),
        text -> text.contains("PoolExhausted"));
    await(
        "why",
        () -> why("service", "default/b-waiting"),
        text -> text.contains("is pending: pool tiny has no free IPv4 address"));
    assertThat(first.runCommand("status").out())
        .has(
            phrases(
                "Service default/b-waiting: pool tiny", "default/a-older", "pool tiny: 1 of 1"));
    assertThat(first.runCommand("top").out()).contains("default/a-older");
    await(
        "the dashboard's data",
        () -> first.query("overview"),
        all ->
            all.get("services").text().contains("default/a-older")
                && all.get("directors").text().contains("192.0.2.200"));
    assertThat(first.runCommand("metrics").out())
        .has(phrases("sluice_kubernetes_pending_services 1", "name=\"default/a-older\""));

    // As a second master would have done it.
    cluster.service("c-younger", "web", "", "");
    String _ = cluster.awaitAddress("c-younger");
    api.patch(
        SERVICES + "/c-younger/status",
        "{'status':{'loadBalancer':{'ingress':[{'ip':'192.0.2.200'}]}}}");
    await(
        "the Event",
        () -> kubectl("describe service c-younger"),
        text -> text.matches("(?s).*AddressConflict.*is used by default/a-older.*"));
    assertThat(cluster.addresses("c-younger")).singleElement().isNotEqualTo("192.0.2.200");
    assertThat(cluster.addresses("a-older")).containsExactly("192.0.2.200");

    var problems = new LiveProblems(first);
    Problem pending = problems.awaitRaised(ProblemCode.KUBERNETES_SERVICE, "b-waiting");
    api.delete(SERVICES + "/a-older");
    assertThat(cluster.awaitAddress("b-waiting")).isEqualTo("192.0.2.200");
    problems.awaitEnded(pending);
  }

  @Test
  void theAddressesOfHostsArePassedOver() {
    cluster.service("among-hosts", "web", "'sluice.dev/pool':'hosts'", "");
    try {
      assertThat(cluster.awaitAddress("among-hosts")).isEqualTo("192.0.2.6");
    } finally {
      api.delete(SERVICES + "/among-hosts");
    }
  }

  @Test
  void theDirectorsOwnPortsAreClosedAlsoAfterItsFirewallIsFlushed() throws IOException {
    cluster.service("ports", "web", "", ",'ipFamilyPolicy':'RequireDualStack'");
    try (var _ = LabSockets.open(first.host(), () -> new ServerSocket(22))) {
      String _ = cluster.awaitAddress("ports");
      for (String address : cluster.addresses("ports")) {
        String from = address.contains(":") ? "2001:db8::9" : CLIENT;
        awaitAnswer(from, address, 80, "web");
        awaitAnswer(from, address, 22, "refused");
        assertThat(
                LabSockets.open(
                    cluster.client(), () -> InetAddress.ofLiteral(address).isReachable(20_000)))
            .as("ping")
            .isTrue();
        String _ = first.host().exec("nft", "flush", "ruleset");
      }
      LabSockets.connect(cluster.client(), null, LabKubernetesCluster.VIP, 22, 20_000).close();
    } finally {
      api.delete(SERVICES + "/ports");
    }
  }

  @Test
  void anEditedServiceLeavesASharedAddress() {
    String key = "'sluice.dev/shared-address':'k'";
    cluster.service("share-a", "web", key, "");
    cluster.service("share-b", "web", key, ",'ports':[{'port':81,'targetPort':8080}]");
    try {
      String shared = cluster.awaitAddress("share-a");
      assertThat(cluster.awaitAddress("share-b")).isEqualTo(shared);
      patch("share-a", "{'metadata':{'annotations':{'sluice.dev/shared-address':null}}}");
      await("another address", () -> cluster.awaitAddress("share-a"), a -> !a.equals(shared));
      assertThat(cluster.addresses("share-b")).containsExactly(shared);
      assertThat(api.get(SERVICES + "/share-a").get("status").get("conditions").items()).isEmpty();
    } finally {
      api.delete(SERVICES + "/share-a");
      api.delete(SERVICES + "/share-b");
    }
  }

  @Test
  void nodesWithAClosedHealthPortAreUp() throws IOException {
    cluster.service("k3s", "web", "", "");
    String address = cluster.awaitAddress("k3s");
    String whole = Files.readString(first.configurationFile());
    try {
      first.configure(whole.replace("delay_loop 1", "delay_loop 1\nnode_check_port 9"));
      first.reload();
      await(
          "the verdicts",
          () ->
              service(first, "k3s").get("reals").items().stream()
                  .filter(real ->
                      real.get("state").text().equals("up")
                          && real.get("check").text().contains("port is closed"))
                  .count(),
          n -> n == 2);
      awaitServers(address, 80, "web1", "web2");
    } finally {
      first.configure(whole);
      first.reload();
      api.delete(SERVICES + "/k3s");
    }
  }

  @Test
  void theApiServersHaveAnAddressAsTheManualPrintsIt() {
    String file =
        printed("applications.md", "\n## Kubernetes", "conf")
            .replace("/etc/sluice/sync.key", cluster.folder().resolve("sync.key").toString());
    LabDirector director = LabDirector.of(cluster.control(), Requirements.sluice(), file).start();
    director.awaitMaster("api", "192.0.2.99");
    director.awaitReal("192.0.2.5", "up");
    director.awaitReal("192.0.2.6", "down");
    for (LabHost host : List.of(cluster.client(), cluster.control())) {
      assertThat(
              cluster.shell(host, "kubectl --server https://192.0.2.99:6443 get nodes").orThrow())
          .contains("n1", "n2");
    }
    await("the count", () -> service(director, null).get("connections").number(), n -> n >= 2);
    Duration _ = director.process().terminate(TIMEOUT);
  }

  /** A stopped process takes connections, and answers nothing. */
  @Test
  @Order(LAST)
  void aSlowApiServerHoldsNothingUp() {
    cluster.service("slow", "web", "", LOCAL);
    String address = cluster.awaitAddress("slow");
    awaitServers(address, 80, "web1", "web2");
    lab.await("the backup to have it", () -> service(second, "slow").present());
    cluster.pauseApiServer(true);
    try {
      Duration _ = first.process().terminate(TIMEOUT);
      second.awaitMaster("cluster", address);
      awaitServers(address, 80, "web1", "web2");

      first.start();
      awaitWarning(first, "does not preempt a running master: it has only the Kubernetes Services");

      awaitWarning(second, "no answer in time; the last known Services are served");
      assertThat(first.holds(address)).isFalse();
      awaitServers(address, 80, "web1", "web2");
    } finally {
      cluster.pauseApiServer(false);
    }
    first.awaitMaster("cluster", address);
    cluster.service("after-slow", "web", "", "");
    awaitAnswer(CLIENT, cluster.awaitAddress("after-slow"), 80, "web");
  }

  @Test
  @Order(LAST + 1)
  void aMasterWithoutTheBlockStepsDown() throws IOException {
    cluster.service("carried", "web", "", "");
    String address = cluster.awaitAddress("carried");
    lab.await("the backup to have it", () -> service(second, "carried").present());
    String whole = Files.readString(first.configurationFile());
    try {
      first.configure(whole.substring(0, whole.indexOf("kubernetes {")));
      ExternalCommand.Result reload = first.runCommand("reload");
      assertThat(reload.orThrow() + reload.err())
          .contains("not served with this file", "default/carried at " + address);
      second.awaitMaster("cluster", address);
      awaitAnswer(CLIENT, address, 80, "web");
      awaitWarning(first, "serves Kubernetes Services in this instance");
      assertThat(second.runCommand("switchover", "cluster").status()).isNotZero();
      assertThat(second.holds(address)).isTrue();
    } finally {
      first.configure(whole);
      first.reload();
    }
    first.awaitMaster("cluster", address);
  }

  @Test
  @Order(LAST + 2)
  void forwardingAndFailoverOutliveTheApiServerAndItsRestore() {
    SimulatedKubernetesPod doomed = cluster.pod("last1", 1, "last");
    SimulatedKubernetesPod _ = cluster.pod("last2", 2, "last");
    cluster.service("direct", "web", "", LOCAL);
    cluster.service("pods", "last", TO_PODS, "");
    String direct = cluster.awaitAddress("direct");
    String pods = cluster.awaitAddress("pods");
    awaitServers(direct, 80, "web1", "web2");
    awaitServers(pods, 80, "last1", "last2");
    String _ = cluster.shell(cluster.control(), "etcdctl snapshot save backup").orThrow();
    cluster.service("newer", "web", "", "");
    String newer = cluster.awaitAddress("newer");
    awaitAnswer(CLIENT, newer, 80, "web");
    lab.await("the backup to have it", () -> service(second, "newer").present());

    cluster.stopApiServer();
    awaitWarning(first, "the last known Services are served");
    doomed.crash();
    awaitWeights("pods", Map.of("default/last1", 0L, "default/last2", 1L));
    Duration _ = second.process().terminate(TIMEOUT);
    second.start();
    await(
        "the stored state",
        () -> weights(second, "pods"),
        Map.of("default/last1", 0L, "default/last2", 1L)::equals);
    second.awaitInSync();
    List<LongLivedConnection> downloads =
        Stream.of(direct, pods)
            .map(a -> LongLivedConnection.open(cluster.client(), a, 80))
            .toList();
    LongLivedConnection.awaitMore(downloads, TIMEOUT);
    lab.await("the backup to know the connections", () -> second.connections() >= downloads.size());
    cluster.lan().cut(first.host());
    first.process().kill();
    second.awaitMaster("cluster", direct);
    LongLivedConnection.awaitMore(downloads, TIMEOUT);
    downloads.forEach(LongLivedConnection::close);
    List.of(direct, newer).forEach(address -> awaitAnswer(CLIENT, address, 80, "web"));

    String _ =
        cluster
            .shell(cluster.control(), "rm -r etcd; etcdctl snapshot restore backup --data-dir etcd")
            .orThrow();
    var problems = new LiveProblems(second);
    Problem apart = problems.awaitRaised(ProblemCode.KUBERNETES_UNREACHABLE, "last known Services");
    cluster.startApiServer();
    problems.awaitEnded(apart);
    lab.await("the Service that the backup lacks to go", () -> !second.holds(newer));
    cluster.service("restored", "web", "", "");
    String restored = cluster.awaitAddress("restored");
    lab.await("its address", () -> second.holds(restored));
    assertThat(cluster.addresses("direct")).containsExactly(direct);
    awaitAnswer(CLIENT, direct, 80, "web");
  }

  /** The first block of a language on a page of the manual. */
  static String printed(String page, String language) {
    return printed(page, "", language);
  }

  /** The first block of a language below a heading of a page. */
  private static String printed(String page, String heading, String language) {
    try {
      String whole =
          Files.readString(Requirements.repository().resolve("docs/how-to").resolve(page));
      String text = whole.substring(whole.indexOf(heading));
      int start = text.indexOf('\n', text.indexOf("```" + language)) + 1;
      return text.substring(start, text.indexOf("```", start));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void patch(String service, String patch) {
    api.patch(SERVICES + "/" + service, patch);
  }

  private String ipMode(String service) {
    return api.get(SERVICES + "/" + service)
        .get("status")
        .get("loadBalancer")
        .get("ingress")
        .items()
        .getFirst()
        .get("ipMode")
        .text();
  }

  private String kubectl(String words) {
    return cluster.shell(cluster.control(), "kubectl " + words).orThrow();
  }

  private String why(String kind, String name) {
    ExternalCommand.Result result = first.runCommand("why", kind, name);
    return result.out() + result.err();
  }

  private String get(String from, String address, int port) {
    return LabSockets.get(cluster.client(), from, address, port, 1000);
  }

  /** The answer to a datagram from a port; empty: none. */
  private String ask(int from, String address, int port) {
    try (DatagramSocket socket =
        LabSockets.open(cluster.client(), () -> new DatagramSocket(from))) {
      socket.setSoTimeout(300);
      socket.send(new DatagramPacket(new byte[1], 1, new InetSocketAddress(address, port)));
      var answer = new DatagramPacket(new byte[64], 64);
      socket.receive(answer);
      return new String(answer.getData(), 0, answer.getLength(), StandardCharsets.UTF_8);
    } catch (IOException _) {
      return "";
    }
  }

  /** The pods that answer twenty requests, and the first failure. */
  private Set<String> servers(String address, int port) {
    Set<String> seen = new TreeSet<>();
    for (int i = 0; i < 20 && !seen.contains("silent"); i++) {
      seen.add(get(CLIENT, address, port).split(" ", -1)[0]);
    }
    return seen;
  }

  private void awaitServers(String address, int port, String... pods) {
    await("answers of " + List.of(pods), () -> servers(address, port), Set.of(pods)::equals);
  }

  private void awaitAnswer(String from, String address, int port, String beginning) {
    await(
        "'" + beginning + "' from " + address,
        () -> get(from, address, port),
        answer -> answer.startsWith(beginning) && PhraseMatcher.isIn(answer, beginning));
  }

  /** The first service of this name in a director's status; of any, without one. */
  private static LenientJson service(LabDirector director, @Nullable String name) {
    return director.query("status").get("services").items().stream()
        .filter(service -> name == null || service.get("name").text().equals("default/" + name))
        .findFirst()
        .orElse(new LenientJson(null));
  }

  private static Map<String, Long> weights(LabDirector director, String service) {
    return service(director, service).get("reals").items().stream()
        .collect(
            Collectors.toMap(real -> real.get("name").text(), real -> real.get("weight").number()));
  }

  private void awaitWarning(LabDirector director, String words) {
    await(
        "the warning",
        () -> director.query("status").get("warnings").text(),
        text -> text.contains(words));
  }

  private void awaitWeights(String service, Map<String, Long> weights) {
    await(
        "the weights " + weights + " in " + service,
        () -> weights(first, service),
        weights::equals);
  }

  private <T> void await(String what, Supplier<T> value, Predicate<T> expected) {
    Await.until(
        what, TIMEOUT, () -> expected.test(value.get()), () -> value.get() + "\n" + lab.logs(15));
  }
}
