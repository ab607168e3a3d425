package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.ServiceKeywords.MATCH;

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
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a file asks for and the kernel's IPVS cannot do. A service that would serve the wrong
 * clients, or serve them wrongly, is left out; everything else runs without the line. See
 * docs/concepts/ipvs.md#what-ipvs-cannot-do.
 */
public final class IpvsLint {
  private static final String OR_XDP = "; or switch to the eBPF data plane with 'lvs_plane xdp'";

  private static final String NO_REDISPATCH =
      "clients of a failed server are not sent to another server, and fail until a regular check notices";

  private static final String LOG_BY_FIREWALL = "add a 'log' rule in the firewall's input chain";

  private final Diagnostics found = new Diagnostics();

  private IpvsLint() {}

  /** The complaints, which hold only where IPVS forwards; asked when services are complete. */
  public static List<Diagnostic> of(ConfigurationBuilder config, Configuration built) {
    var lint = new IpvsLint();
    Map<InetAddress, String> refusing = refusing(built);
    for (VirtualServerBuilder b : config.virtualServers) {
      VirtualServer server = b.server;
      if (server != null) {
        lint.unserved(b, server);
        lint.ignored(b, server);
        lint.refused(b, refusing.get(server.address()));
      }
    }
    if (config.kubernetes != null && built.kubernetes() != null) {
      lint.cluster(config.kubernetes.at, built.kubernetes());
    }
    lint.settings(config, built);
    lint.defaultRedispatch(config);
    return lint.found.list();
  }

  /** The instances with {@code no_accept}, by address; strict mode has a warning of its own. */
  private static Map<InetAddress, String> refusing(Configuration in) {
    Map<InetAddress, String> found = new HashMap<>();
    for (VrrpInstance i : in.vrrpInstances()) {
      if (!i.held().accept() && !i.election().strict() && i.election().priority() != 255) {
        i.held().addresses().forEach(a -> found.put(a.address(), i.name()));
        i.held().excludedAddresses().forEach(a -> found.put(a.address(), i.name()));
      }
    }
    return found;
  }

  private void refused(VirtualServerBuilder b, @Nullable String instance) {
    if (instance != null) {
      ignored(
          b.at,
          "virtual_server "
              + b.label()
              + " uses an address of vrrp_instance "
              + instance
              + ", which has no_accept",
          LoadResult.DROPPED_BEFORE_IPVS,
          "remove no_accept" + OR_XDP);
    }
  }

  private void unserved(VirtualServerBuilder b, VirtualServer server) {
    if (server.scheduling().scheduler().equals("maglev")) {
      unserved(b, "lb_algo maglev", "use 'lb_algo mh' with 'mh-fallback' on all directors");
    }
    VirtualServer.SorryServer sorry = server.pool().sorryServer();
    if ((sorry != null && sorry.forwarding().method() == ForwardingMethod.FULLNAT)
        || server.writtenServers().stream()
            .anyMatch(r -> r.forwarding().method() == ForwardingMethod.FULLNAT)) {
      unserved(
          b,
          "lb_kind FNAT",
          "use 'lb_kind NAT', with 'conntrack 1' in lvs_settings and a masquerading rule in the firewall");
    }
    if (!server.limits().allow().isEmpty() || !server.limits().deny().isEmpty()) {
      unserved(
          b, "allow or deny", "use rules in the firewall's input chain instead, which IPVS obeys");
    }
  }

  /** What a single Service asks for is known only later, and the plane then names it. */
  private void cluster(TextSpan at, Kubernetes cluster) {
    if (cluster.method() != Kubernetes.Method.DIRECT) {
      unserved(at, "kubernetes has method " + cluster.method().word(), "use 'method direct'");
    }
    if (cluster.scheduler().equals("maglev")) {
      unserved(at, "kubernetes has lb_algo maglev", "use 'lb_algo mh' on all directors");
    }
    if (cluster.connectionLog() != null) {
      ignored(
          at,
          "kubernetes has connection_log, which the kernel's IPVS does not support",
          "the Services run without it",
          LOG_BY_FIREWALL + OR_XDP);
    }
  }

  private void unserved(VirtualServerBuilder b, String what, String remedy) {
    unserved(b.at, "virtual_server " + b.label() + " has " + what, remedy);
  }

  private void unserved(TextSpan at, String what, String remedy) {
    found.add(
        Diagnostic.Severity.ERROR,
        Diagnostics.Effect.NONE,
        LoadResult.UNSERVED_BY_IPVS,
        at,
        what + ", which the kernel's IPVS does not support",
        "nobody is served",
        remedy + OR_XDP);
  }

  private void ignored(VirtualServerBuilder b, VirtualServer server) {
    ConnectionLimits limits = server.limits();
    if (limits.lostServer() != ConnectionLimits.LostServer.STANDARD
        && limits.lostServer() != ConnectionLimits.LostServer.GRACEFUL) {
      ignored(
          b,
          "lost_server",
          "set expire_nodest_conn in lvs_settings, which applies to all services");
    }
    if (limits.tcpSeconds() + limits.tcpFinSeconds() + limits.udpSeconds() > 0) {
      ignored(
          b,
          "its own connection timeouts",
          "move the timeouts to lvs_settings, where they apply to all services");
    }
    if (limits.newConnections() > 0) {
      ignored(b, "max_new_connections", "add a 'limit rate' rule to the firewall's input chain");
    }
    if (limits.newConnectionsPerClient() > 0) {
      ignored(
          b,
          "max_new_connections_per_client",
          "add an nftables meter to the firewall's input chain");
    }
    if (limits.synProxy().wanted()) {
      ignored(b, "syn_proxy", "turn on SYN cookies on the servers");
    }
    if (limits.redispatch() && PoolPolicyKeywords.isRedispatchWritten(b)) {
      ignored(
          b.at,
          "virtual_server "
              + b.label()
              + " has redispatch, which the kernel's IPVS does not support",
          NO_REDISPATCH,
          "write 'redispatch off' and a short delay_loop" + OR_XDP);
    }
    if (limits.connectionLog() != null) {
      ignored(b, "connection_log", LOG_BY_FIREWALL);
    }
    PoolPolicy policy = server.pool().policy();
    if (policy != null && policy.passive() > 0) {
      ignored(b, "passive_check", "add a health check to each real_server");
    }
    if (b.has(MATCH)) {
      ignored(
          b.at,
          "virtual_server " + b.label() + " has match, which the kernel's IPVS does not support",
          LoadResult.UNMARKED_FOR_IPVS,
          "add an nftables or iptables rule that sets the mark" + OR_XDP);
    }
  }

  private void ignored(VirtualServerBuilder b, String what, String remedy) {
    ignored(
        b.at,
        "virtual_server "
            + b.label()
            + " has "
            + what
            + ", which the kernel's IPVS does not support",
        "the service runs without it",
        remedy + OR_XDP);
  }

  /** Nobody has asked for it, so it is said once, and is no problem of the daemon. */
  private void defaultRedispatch(ConfigurationBuilder config) {
    config.virtualServers.stream()
        .filter(b ->
            b.server != null
                && b.server.limits().redispatch()
                && !PoolPolicyKeywords.isRedispatchWritten(b))
        .findFirst()
        .ifPresent(b ->
            found.add(
                Diagnostic.Severity.INFO,
                Diagnostics.Effect.NONE,
                "ipvs-redispatch",
                b.at,
                "the kernel's IPVS does not support redispatch, which is the default in a cluster",
                NO_REDISPATCH,
                "write 'redispatch off' in each virtual_server" + OR_XDP));
  }

  private void settings(ConfigurationBuilder config, Configuration built) {
    for (Word name : config.xdpSettings) {
      ignored(
          name.at(),
          "the kernel's IPVS has no setting '" + name.text() + "'",
          "it is ignored",
          "remove the line" + OR_XDP);
    }
    for (Word name : config.sysctlsOnly) {
      ignored(
          name.at(),
          "'" + name.text() + "' has a value that is not passed to the kernel's IPVS",
          "it is ignored",
          "set net.ipv4.vs." + name.text() + " in /etc/sysctl.d");
    }
    if (config.connectionSync != null
        && !(config.cluster != null && built.hasSyncDaemon())
        && (built.kubernetes() != null
            || config.virtualServers.stream().anyMatch(b -> b.server != null))) {
      ignored(
          config.connectionSync.at,
          "the kernel's IPVS cannot share its connections by connection_sync",
          (config.cluster == null ? "the block is ignored" : "a failover resets connections")
              + ", and 'sluice switchover' needs --force",
          "add lvs_sync_daemon to global_defs on all directors" + OR_XDP);
    }
  }

  private void ignored(TextSpan at, String message, String consequence, String remedy) {
    found.lint(at, LoadResult.IGNORED_BY_IPVS, message, consequence, remedy);
  }
}
