package dev.sluice.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs a small Kubernetes cluster in the lab, for the Kubernetes demo and tests. It consists of a
 * real etcd, API server and controller manager, and two nodes with kube-proxy. A client and a pair
 * of directors share their segment. The methods block the calling thread.
 *
 * <p>There is no kubelet, because it would change settings of the whole computer. {@link
 * SimulatedKubernetesPod} stands in for it.
 *
 * <pre>
 *   192.0.2.0/24, 2001:db8::/64:  directors .1 and .2, their VIP .10, control plane .5, client .9,
 *                                 nodes n1 .11 and n2 .12
 *   10.244.N.0/24, fd00:244:N::/64:  the pods of node N
 * </pre>
 */
public final class LabKubernetesCluster {
  /** The error message for a host that lacks the programs that a cluster needs. */
  public static final String MISSING_PROGRAMS_MESSAGE =
      "needs etcd, kubectl, the servers of Kubernetes, nft and openssl: './dev setup' fetches them, where micromamba is installed";

  public static final String SERVICES = "/api/v1/namespaces/default/services";
  public static final String CLIENT = "192.0.2.9";
  static final String VIP = "192.0.2.10";
  static final int PORT = 6443;
  private static final int MAX_NODES = 4;
  private static final String CONTROL_PLANE = "192.0.2.5";
  private static final List<String> PROGRAMS =
      List.of(
          "etcd", "etcdctl", "kubectl", "kube-apiserver", "kube-controller-manager", "kube-proxy");

  private final Lab lab;
  private final Path programs;
  private final Path launcher;
  private final Path folder;
  private final VirtualSwitch lan;
  private final LabHost control;
  private final LabHost client;
  private final List<LabHost> nodes;
  private final KubernetesAdminClient api;
  private final List<LabProcess> servers = new ArrayList<>();
  private final List<LabProcess> proxies = new ArrayList<>();
  private int pods;
  private int apiPort = PORT;

  /**
   * Finds the folder with the Kubernetes programs: the one that {@code ./dev setup} fills, or else
   * the one with kube-apiserver on the PATH. Returns empty if a program is missing.
   */
  public static Optional<Path> programs(Path launcher) {
    return Stream.concat(
            Stream.of(launcher.resolveSibling(".build/kubernetes/bin")),
            ExternalCommand.find("kube-apiserver").map(Path::getParent).stream())
        .filter(dir -> PROGRAMS.stream().allMatch(name -> Files.isExecutable(dir.resolve(name))))
        .filter(_ ->
            ExternalCommand.find("nft").isPresent() && ExternalCommand.find("openssl").isPresent())
        .findFirst();
  }

  /** Starts the cluster, and returns when its API server is ready. */
  public LabKubernetesCluster(Lab lab, Path launcher) {
    this.lab = lab;
    this.launcher = launcher;
    programs = programs(launcher).orElseThrow(() -> new LabException(MISSING_PROGRAMS_MESSAGE));
    folder = lab.folder("cluster");
    lan = lab.segment("lan");
    control = join("control", 5);
    writeCredentials();
    api = new KubernetesAdminClient(control, CONTROL_PLANE, folder.resolve("tls.crt"));
    lab.onClose("the connection to the API server", api::disconnect);
    launchApiServer();
    client = join("client", 9);
    nodes = new ArrayList<>(List.of(node(1), node(2)));
    awaitApiServer();
    LabProcess _ =
        start(
            control,
            "kube-controller-manager",
            "--kubeconfig=" + adminKubeconfig(),
            "--leader-elect=false",
            "--secure-port=0",
            "--service-account-private-key-file=" + folder.resolve("tls.key"),
            "--controllers=endpointslice-controller,serviceaccount-token-controller");
    for (int n = 1; n <= nodes.size(); n++) {
      addNode("n" + n, "192.0.2.1" + n, "2001:db8::1" + n);
    }
    startProxies(Duration.ofSeconds(1));
  }

  /**
   * Starts kube-proxy on each node, replacing any that is running.
   *
   * @param minSyncPeriod the minimum time between two updates of kube-proxy's rules; the cluster
   *     starts with one second
   */
  public void startProxies(Duration minSyncPeriod) {
    proxies.forEach(LabProcess::kill);
    proxies.clear();
    for (int n = 1; n <= nodes.size(); n++) {
      startProxy(n, minSyncPeriod);
    }
  }

  private void startProxy(int n, Duration minSyncPeriod) {
    // Without the options for conntrack and the OOM score, kube-proxy would change settings of the
    // real host.
    proxies.add(
        start(
            nodes.get(n - 1),
            "kube-proxy",
            "--kubeconfig=" + adminKubeconfig(),
            "--hostname-override=n" + n,
            "--proxy-mode=nftables",
            "--iptables-min-sync-period=" + minSyncPeriod.toMillis() + "ms",
            "--cluster-cidr=10.244.0.0/16,fd00:244::/32",
            "--conntrack-max-per-core=0",
            "--conntrack-tcp-timeout-established=0",
            "--conntrack-tcp-timeout-close-wait=0",
            "--oom-score-adj=0"));
  }

  /**
   * Starts the next node, 3 or 4, and returns its number. The node is marked Ready only when its
   * kube-proxy has installed its rules.
   */
  int startNode() {
    int n = nodes.size() + 1;
    nodes.add(node(n));
    api.create(
        "/api/v1/nodes",
        "{'metadata':{'name':'n%d'},'status':{'addresses':[{'type':'InternalIP','address':'192.0.2.1%d'}]}}"
            .formatted(n, n));
    startProxy(n, Duration.ofSeconds(1));
    lab.await(
        "the rules of kube-proxy",
        () ->
            nodes
                .get(n - 1)
                .run("nft", "list", "table", "ip", "kube-proxy")
                .out()
                .contains("dnat"));
    api.patch(
        "/api/v1/nodes/n" + n + "/status",
        "{'status':{'conditions':[{'type':'Ready','status':'True'}]}}");
    return n;
  }

  /** Disconnects a node, and deletes its Node object. */
  void removeNode(int n) {
    proxies.get(n - 1).kill();
    lan.cut(nodes.get(n - 1));
    api.delete("/api/v1/nodes/n" + n);
  }

  /**
   * Adds a host to the segment, with routes to the pods. {@code number} is the last part of its
   * addresses.
   */
  public LabHost join(String name, int number) {
    LabHost host = lan.join(lab.host(name), "192.0.2." + number + "/24");
    // Every host except the client (.9) forwards.
    host.sysctl("net.ipv4.ip_forward", number == 9 ? "0" : "1");
    host.ip("addr", "add", "2001:db8::" + number + "/64", "dev", "eth0", "nodad");
    for (int n = 1; n <= MAX_NODES; n++) {
      if (number != 10 + n) {
        host.ip("route", "add", "10.244." + n + ".0/24", "via", "192.0.2.1" + n);
        host.ip("route", "add", "fd00:244:" + n + "::/64", "via", "2001:db8::1" + n);
      }
    }
    return host;
  }

  private LabHost node(int n) {
    LabHost node = join("n" + n, 10 + n);

    node.sysctl("net.ipv6.conf.all.forwarding", "1");
    node.ip(
        "link",
        "add",
        "pods",
        "up",
        "address",
        "02:00:00:00:00:0" + n,
        "type",
        "bridge",
        "forward_delay",
        "0");
    node.address("pods", "10.244." + n + ".1/24");
    node.ip("addr", "add", "fd00:244:" + n + "::1/64", "dev", "pods", "nodad");
    return node;
  }

  /** Creates a Ready Node object with these addresses, without starting a host for it. */
  public void addNode(String name, String... addresses) {
    String all =
        Stream.of(addresses)
            .map(a -> "{'type':'InternalIP','address':'" + a + "'}")
            .collect(Collectors.joining(","));
    api.create(
        "/api/v1/nodes",
        "{'metadata':{'name':'%s'},'status':{'addresses':[%s],'conditions':[{'type':'Ready','status':'True'}]}}"
            .formatted(name, all));
  }

  /** Starts a ready pod with the label {@code app}, on node 1 or 2. */
  public SimulatedKubernetesPod pod(String name, int node, String app) {
    int number = 1 + ++pods;
    LabHost host = lab.host(name);
    LabHost on = nodes.get(node - 1);
    String ipv4 = "10.244." + node + "." + number;
    String ipv6 = "fd00:244:" + node + "::" + number;
    on.ip(
        "link",
        "add",
        "pod" + number,
        "up",
        "master",
        "pods",
        "type",
        "veth",
        "peer",
        "name",
        "eth0",
        "netns",
        host.namespace());
    host.ip("link", "set", "eth0", "up");
    host.address("eth0", ipv4 + "/24");
    host.ip("addr", "add", ipv6 + "/64", "dev", "eth0", "nodad");
    host.ip("route", "add", "default", "via", "10.244." + node + ".1");
    host.ip("route", "add", "default", "via", "fd00:244:" + node + "::1");
    return new SimulatedKubernetesPod(api, host, "n" + node, app, ipv4, ipv6);
  }

  private void writeCredentials() {
    String _ =
        control.exec(
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "rsa:2048",
            "-nodes",
            "-days",
            "2",
            "-subj",
            "/CN=cluster",
            "-keyout",
            folder + "/tls.key",
            "-out",
            folder + "/tls.crt",
            "-addext",
            "subjectAltName=IP:" + CONTROL_PLANE + ",IP:192.0.2.99");
    write("tokens", KubernetesAdminClient.TOKEN + ",admin,1,system:masters\n");
    write(
        "admin.conf",
        """
        apiVersion: v1
        kind: Config
        current-context: lab
        contexts: [{name: lab, context: {cluster: lab, user: admin}}]
        clusters: [{name: lab, cluster: {server: "https://%s:%d", certificate-authority: tls.crt}}]
        users: [{name: admin, user: {token: %s}}]
        """
            .formatted(CONTROL_PLANE, PORT, KubernetesAdminClient.TOKEN));
  }

  private void write(String name, String text) {
    try {
      Files.writeString(folder.resolve(name), text);
    } catch (IOException e) {
      throw new LabException("cannot write " + name + ": " + e.getMessage());
    }
  }

  /** Returns the path of the administrator's kubeconfig. */
  public Path adminKubeconfig() {
    return folder.resolve("admin.conf");
  }

  private LabProcess start(LabHost host, String program, String... arguments) {
    return host.start(
        program,
        Stream.concat(Stream.of(programs.resolve(program).toString()), Stream.of(arguments))
            .toList());
  }

  private void launchApiServer() {
    servers.add(
        start(control, "etcd", "--data-dir=" + folder.resolve("etcd"), "--unsafe-no-fsync"));
    launchApiProcess();
  }

  /**
   * Performs one step of a rolling restart: a new API server takes over the port, and then the old
   * one is killed.
   */
  void replaceApiServer() {
    LabProcess old = servers.removeLast();
    apiPort++;
    launchApiProcess();
    String target = CONTROL_PLANE + ":" + apiPort;
    lab.await(
        "the next API server",
        () ->
            shell(control, "curl -sf --noproxy '*' --cacert tls.crt https://" + target + "/readyz")
                    .status()
                == 0);
    for (String hook : List.of("prerouting", "output")) {
      String _ =
          control.exec(
              "nft",
              "add table ip front; add chain ip front %1$s { type nat hook %1$s priority -100; }; insert rule ip front %1$s tcp dport %2$d tcp flags syn dnat to %3$s"
                  .formatted(hook, PORT, target));
    }
    old.kill();
    api.disconnect();
  }

  private void launchApiProcess() {
    Path key = folder.resolve("tls.key");
    servers.add(
        start(
            control,
            "kube-apiserver",
            "--etcd-servers=http://127.0.0.1:2379",
            "--secure-port=" + apiPort,
            "--advertise-address=" + CONTROL_PLANE,
            "--tls-cert-file=" + folder.resolve("tls.crt"),
            "--tls-private-key-file=" + key,
            "--token-auth-file=" + folder.resolve("tokens"),
            "--authorization-mode=RBAC",
            "--service-account-issuer=https://kubernetes.default.svc",
            "--service-account-key-file=" + key,
            "--service-account-signing-key-file=" + key,
            "--disable-admission-plugins=ServiceAccount",
            "--service-cluster-ip-range=10.96.0.0/16,fd00:96::/112",
            "--service-node-port-range=20000-32767"));
  }

  private void awaitApiServer() {
    lab.await(
        "the API server",
        () -> {
          for (LabProcess server : servers) {
            if (!server.alive()) {
              throw new LabException(server + " has ended:\n" + lab.logs(10));
            }
          }
          return api.has("/readyz") && api.has(SERVICES + "/kubernetes");
        });
  }

  /** Kills the API server and etcd. */
  public void stopApiServer() {
    servers.reversed().forEach(LabProcess::kill);
    servers.clear();
    api.disconnect();
  }

  /** Freezes or resumes the API server's process. Its connections stay open while it is frozen. */
  public void pauseApiServer(boolean paused) {
    servers.getLast().signal(paused ? "STOP" : "CONT");
  }

  /** Starts etcd and the API server again, and waits until they are ready. */
  public void startApiServer() {
    launchApiServer();
    awaitApiServer();
  }

  /**
   * Runs shell commands on a host, in the cluster's folder, with sluice and the administrator's
   * kubectl.
   */
  public ExternalCommand.Result shell(LabHost host, String script) {
    return host.run(
        "env",
        "HOME=" + folder,
        "KUBECONFIG=" + adminKubeconfig(),
        "PATH=%s:%s:/usr/bin:/bin".formatted(launcher.getParent(), programs),
        "JAVA_HOME=" + System.getProperty("java.home"),
        "bash",
        "-ec",
        "cd; " + script);
  }

  /**
   * Creates two directors with connection sync, without starting them. The first has the higher
   * priority.
   *
   * @param lines additional lines for the configuration's {@code kubernetes} block
   */
  public List<LabDirector> createDirectorPair(String lines) {
    Path key = folder.resolve("sync.key");
    String _ = shell(control, "sluice sync-key " + key).orThrow();
    return Stream.of(1, 2)
        .map(n ->
            LabDirector.sluice(
                join("director" + n, n),
                launcher,
                """
                connection_sync {
                    key %s
                    peer 192.0.2.1
                    peer 192.0.2.2
                }
                vrrp_instance cluster {
                    interface eth0
                    virtual_router_id 63
                    priority %d
                    advert_int 1
                    fast_failover on
                    virtual_ipaddress {
                        %s/24
                    }
                }
                kubernetes {
                    carried_by cluster
                %s}
                """
                    .formatted(key, 200 - 50 * n, VIP, lines.indent(4))))
        .toList();
  }

  /**
   * Creates a Service of type LoadBalancer and of sluice's class, with TCP port 80 for the pods of
   * an app.
   *
   * @param annotations the Service's annotations, as the members of a JSON object
   * @param spec further JSON members of the spec, each preceded by a comma; a member {@code ports}
   *     replaces the default port
   */
  public void service(String name, String app, String annotations, String spec) {
    String ports = spec.contains("'ports'") ? "" : ",'ports':[{'port':80,'targetPort':8080}]";
    api.create(
        SERVICES,
        ("{'metadata':{'name':'%s','annotations':{%s}},'spec':{'type':'LoadBalancer',"
                + "'loadBalancerClass':'sluice.dev/lb','selector':{'app':'%s'}%s%s}}")
            .formatted(name, annotations, app, ports, spec));
  }

  /** Returns the load balancer addresses in a Service's status. */
  public List<String> addresses(String service) {
    return api
        .get(SERVICES + "/" + service)
        .get("status")
        .get("loadBalancer")
        .get("ingress")
        .items()
        .stream()
        .map(ingress -> ingress.get("ip").text())
        .toList();
  }

  /** Waits until a Service has an address, and returns the first one. */
  public String awaitAddress(String service) {
    return Await.value(
        "an address for " + service,
        Lab.AWAIT_TIMEOUT,
        () -> addresses(service).stream().findFirst(),
        () -> lab.logs(20));
  }

  public KubernetesAdminClient api() {
    return api;
  }

  public LabHost client() {
    return client;
  }

  public VirtualSwitch lan() {
    return lan;
  }

  /** Returns the host that runs the control plane. */
  public LabHost control() {
    return control;
  }

  /** Returns the working directory of {@link #shell}. */
  Path folder() {
    return folder;
  }

  /** Returns the client, the control plane's host and the nodes. */
  List<LabHost> hosts() {
    return Stream.concat(Stream.of(client, control), nodes.stream()).toList();
  }
}
