package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.BasicServiceKeywords.MATCH;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the features of a configuration that the kernel's IPVS does not support. Its diagnostics
 * are kept apart from the others, because they apply only if IPVS is the data plane.
 *
 * <p>A service that would serve the wrong clients, or serve them wrongly, is not served at all. Any
 * other service runs without the unsupported line. No remedy names eBPF, because most directors
 * with IPVS cannot use it. See docs/concepts/ipvs.md#what-ipvs-cannot-do.
 */
public final class IpvsLint {
  private static final String NO_REDISPATCH =
      "clients of a failed server are not sent to another server, and fail until a regular check notices";

  private static final String LOG_BY_FIREWALL = "add a 'log' rule in the firewall's input chain";

  private final DiagnosticCollector found = new DiagnosticCollector();

  private IpvsLint() {}

  /** Returns the diagnostics that apply if IPVS forwards. The services must have been completed. */
  public static List<Diagnostic> of(ConfigurationBuilder config, Configuration built) {
    var lint = new IpvsLint();
    Map<InetAddress, String> noAcceptInstances = noAcceptInstancesByAddress(built);
    for (VirtualServerBuilder b : config.virtualServers) {
      VirtualServer server = b.server;
      if (server != null) {
        lint.reportUnserved(b, server);
        lint.reportIgnored(b, server);
        lint.reportNoAccept(b, noAcceptInstances.get(server.address()));
      }
    }
    if (config.kubernetes != null && built.kubernetes() != null) {
      lint.checkKubernetes(config.kubernetes.at, built.kubernetes());
    }
    lint.checkSettings(config);
    lint.reportDefaultRedispatch(config);
    return lint.found.list();
  }

  /**
   * Maps each address of an instance with {@code no_accept} to the name of that instance. Instances
   * in strict mode are omitted, because they get a separate warning.
   */
  private static Map<InetAddress, String> noAcceptInstancesByAddress(Configuration configuration) {
    Map<InetAddress, String> found = new HashMap<>();
    for (VrrpInstance i : configuration.vrrpInstances()) {
      if (!i.held().accept() && !i.election().strict() && i.election().priority() != 255) {
        i.held().addresses().forEach(a -> found.put(a.address(), i.name()));
        i.held().excludedAddresses().forEach(a -> found.put(a.address(), i.name()));
      }
    }
    return found;
  }

  private void reportNoAccept(VirtualServerBuilder b, @Nullable String instance) {
    if (instance != null) {
      reportIgnored(
          b.at,
          "virtual_server "
              + b.label()
              + " uses an address of vrrp_instance "
              + instance
              + ", which has no_accept",
          LoadResult.DROPPED_BEFORE_IPVS,
          "remove no_accept");
    }
  }

  private void reportUnserved(VirtualServerBuilder b, VirtualServer server) {
    if (server.scheduling().scheduler().equals("maglev")) {
      reportUnserved(b, "lb_algo maglev", "use 'lb_algo mh' with 'mh-fallback' on all directors");
    }
    VirtualServer.SorryServer sorry = server.pool().sorryServer();
    if ((sorry != null && sorry.forwarding().method() == ForwardingMethod.FULLNAT)
        || server.serversAndTemplates().stream()
            .anyMatch(r -> r.forwarding().method() == ForwardingMethod.FULLNAT)) {
      reportUnserved(
          b,
          "lb_kind FNAT",
          "use 'lb_kind NAT', with 'conntrack 1' in lvs_settings and a masquerading rule in the firewall");
    }
    if (!server.limits().allow().isEmpty() || !server.limits().deny().isEmpty()) {
      reportUnserved(
          b, "allow or deny", "use rules in the firewall's input chain instead, which IPVS obeys");
    }
  }

  /**
   * Checks the defaults in the {@code kubernetes} block. The features that an individual Service
   * requests are known only at runtime, and the data plane reports them then.
   */
  private void checkKubernetes(TextSpan at, Kubernetes cluster) {
    if (cluster.method() != Kubernetes.Method.DIRECT) {
      reportUnserved(
          at, "kubernetes has method " + cluster.method().keyword(), "use 'method direct'");
    }
    if (cluster.scheduler().equals("maglev")) {
      reportUnserved(at, "kubernetes has lb_algo maglev", "use 'lb_algo mh' on all directors");
    }
    if (cluster.connectionLog() != null) {
      reportIgnored(
          at,
          "kubernetes has connection_log, which the kernel's IPVS does not support",
          "the Services run without it",
          LOG_BY_FIREWALL);
    }
  }

  private void reportUnserved(VirtualServerBuilder b, String what, String remedy) {
    reportUnserved(b.at, "virtual_server " + b.label() + " has " + what, remedy);
  }

  private void reportUnserved(TextSpan at, String what, String remedy) {
    found.add(
        Diagnostic.Severity.ERROR,
        DiagnosticCollector.Effect.NONE,
        LoadResult.UNSERVED_BY_IPVS,
        at,
        what + ", which the kernel's IPVS does not support",
        "nobody is served",
        remedy);
  }

  private void reportIgnored(VirtualServerBuilder b, VirtualServer server) {
    ConnectionLimits limits = server.limits();
    if (limits.lostServer() != ConnectionLimits.LostServer.STANDARD
        && limits.lostServer() != ConnectionLimits.LostServer.GRACEFUL) {
      reportIgnored(
          b,
          "lost_server",
          "set expire_nodest_conn in lvs_settings, which applies to all services");
    }
    if (limits.tcpSeconds() + limits.tcpFinSeconds() + limits.udpSeconds() > 0) {
      reportIgnored(
          b,
          "its own connection timeouts",
          "move the timeouts to lvs_settings, where they apply to all services");
    }
    if (limits.newConnections() > 0) {
      reportIgnored(
          b, "max_new_connections", "add a 'limit rate' rule to the firewall's input chain");
    }
    if (limits.newConnectionsPerClient() > 0) {
      reportIgnored(
          b,
          "max_new_connections_per_client",
          "add an nftables meter to the firewall's input chain");
    }
    if (limits.synProxy().wanted()) {
      reportIgnored(b, "syn_proxy", "turn on SYN cookies on the servers");
    }
    if (limits.redispatch() && ServerFailureKeywords.isRedispatchExplicit(b)) {
      reportIgnored(
          b.at,
          "virtual_server "
              + b.label()
              + " has redispatch, which the kernel's IPVS does not support",
          NO_REDISPATCH,
          "write 'redispatch off' and a short delay_loop");
    }
    if (limits.connectionLog() != null) {
      reportIgnored(b, "connection_log", LOG_BY_FIREWALL);
    }
    PoolPolicy policy = server.pool().policy();
    if (policy != null && policy.passive() > 0) {
      reportIgnored(b, "passive_check", "add a health check to each real_server");
    }
    if (b.has(MATCH)) {
      reportIgnored(
          b.at,
          "virtual_server " + b.label() + " has match, which the kernel's IPVS does not support",
          LoadResult.UNMARKED_FOR_IPVS,
          "add an nftables or iptables rule that sets the mark");
    }
  }

  private void reportIgnored(VirtualServerBuilder b, String what, String remedy) {
    reportIgnored(
        b.at,
        "virtual_server "
            + b.label()
            + " has "
            + what
            + ", which the kernel's IPVS does not support",
        "the service runs without it",
        remedy);
  }

  /**
   * Reports once, as an info, that IPVS ignores the cluster's default {@code redispatch}. The file
   * has not asked for it, so it is not one of the daemon's problems.
   */
  private void reportDefaultRedispatch(ConfigurationBuilder config) {
    config.virtualServers.stream()
        .filter(b ->
            b.server != null
                && b.server.limits().redispatch()
                && !ServerFailureKeywords.isRedispatchExplicit(b))
        .findFirst()
        .ifPresent(b ->
            found.add(
                Diagnostic.Severity.INFO,
                DiagnosticCollector.Effect.NONE,
                "ipvs-redispatch",
                b.at,
                "the kernel's IPVS does not support redispatch, which is the default in a cluster",
                NO_REDISPATCH,
                "write 'redispatch off' in each virtual_server"));
  }

  private void checkSettings(ConfigurationBuilder config) {
    for (ConfigToken name : config.ebpfOnlySettings) {
      reportIgnored(
          name.at(),
          "the kernel's IPVS has no setting '" + name.text() + "'",
          "it is ignored",
          "remove the line");
    }
    for (ConfigToken name : config.nonNumericSettings) {
      reportIgnored(
          name.at(),
          "'" + name.text() + "' has a value that is not passed to the kernel's IPVS",
          "it is ignored",
          "set net.ipv4.vs." + name.text() + " in /etc/sysctl.d");
    }
  }

  private void reportIgnored(TextSpan at, String message, String consequence, String remedy) {
    found.lint(at, LoadResult.IGNORED_BY_IPVS, message, consequence, remedy);
  }
}
