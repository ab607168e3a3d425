package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.PoolKeywords.SORRY_SERVER;
import static dev.sluice.config.read.service.PoolPolicyKeywords.REDISPATCH;
import static dev.sluice.config.read.service.RealServerKeywords.SERVER_WEIGHT;
import static dev.sluice.config.read.service.SchedulingKeywords.OPS;
import static dev.sluice.config.read.service.SchedulingKeywords.PERSISTENCE_TIMEOUT;
import static dev.sluice.config.read.service.SchedulingKeywords.SCHEDULER_FLAGS;
import static dev.sluice.config.read.service.ServiceKeywords.AUTO_CHECK;
import static dev.sluice.config.read.service.ServiceKeywords.LB_ALGO;
import static dev.sluice.config.read.service.ServiceKeywords.LB_KIND;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.check.CheckKind;
import dev.sluice.config.table.Context;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.Addresses;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Warnings about virtual servers that are legal and probably wrong; keepalived does not give them.
 * Each says what will happen and why; none changes the verdict.
 */
public final class ServiceLint {
  /** The keywords that ask for a check. */
  private static final Set<String> CHECKS =
      Arrays.stream(CheckKind.values())
          .filter(CheckKind::checksHealth)
          .map(kind -> kind.keyword)
          .collect(Collectors.toUnmodifiableSet());

  /** HTTP/3, its usual alternative port, and DNS over QUIC. */
  private static final Set<Integer> QUIC_PORTS = Set.of(443, 8443, 853);

  /** These choose the same server for a client on every director. */
  private static final Set<String> REPEATABLE_SCHEDULERS = Set.of("sh", "mh", "maglev", "dh", "fo");

  private final ConfigurationBuilder config;
  private final Configuration configuration;
  private final Context context;
  private final Diagnostics diagnostics;

  public ServiceLint(ConfigurationBuilder config, Configuration configuration, Context context) {
    this.config = config;
    this.configuration = configuration;
    this.context = context;
    this.diagnostics = context.diagnostics();
  }

  public void run() {
    config.virtualServers.forEach(this::services);
    forwardingMethods();
    loops();
    SharedAddressLint.run(config.virtualServers, diagnostics);
    NameLint.run(config.virtualServers, diagnostics);
  }

  /** Looked at with each load: they depend on addresses elsewhere in the file. */
  private void forwardingMethods() {
    var lint = new FullNatLint(configuration, context);
    var directors = new DirectorServerLint(configuration.cluster(), diagnostics);
    for (VirtualServerBuilder b : config.virtualServers) {
      VirtualServer server = b.known != null ? b.known.server() : b.server;
      if (server != null) {
        long remarks = context.remarks();
        lint.judge(b, server);
        directors.check(b, server);
        b.unremarkable &= context.remarks() == remarks;
      }
    }
  }

  private void services(VirtualServerBuilder b) {
    if (b.known != null) {
      b.unremarkable = true;
      b.unchecked = b.known.unchecked();
    } else {
      long remarks = context.remarks();
      b.unchecked = judge(b);
      b.unremarkable = context.remarks() == remarks;
    }
    VirtualServer server = b.known != null ? b.known.server() : b.server;
    if (b.unchecked) {
      diagnostics.info(
          b.at,
          "no-check",
          "virtual_server " + b.label() + " has no health check",
          "a dead real server keeps its share of connections",
          missingCheck(b, server));
    } else if (server != null
        && server.protocol() == Protocol.UDP
        && server.writtenServers().stream().anyMatch(this::passesInSilence)) {
      diagnostics.info(
          b.at,
          "silent-death",
          "the check of virtual_server " + b.label() + " passes when the server does not reply",
          "a server keeps its share if it hangs, if a firewall drops its ICMP errors, or if it"
              + " loses power behind a router",
          "add " + checkOfUdp(server) + " in every real_server");
    }
    if (server != null) {
      AgentLint.check(b, server, diagnostics);
    }
    if (server != null && configuration.connectionSync() != null && losesIdleSessions(server)) {
      diagnostics.info(
          b.at,
          "idle-udp-sessions",
          "idle QUIC sessions of virtual_server "
              + b.label()
              + " may lose their server in a takeover",
          "connection sync skips a UDP flow until it has lasted half a second, and "
              + server.scheduling().scheduler()
              + " may then choose another server",
          "use 'lb_algo maglev', which chooses the same server on every director");
    }
  }

  /** A QUIC session may begin with one short burst, and then stay silent for a long time. */
  private static boolean losesIdleSessions(VirtualServer server) {
    VirtualServer.Scheduling scheduling = server.scheduling();
    return server.protocol() == Protocol.UDP
        && QUIC_PORTS.contains(server.port())
        && server.realServers().size() != 1
        && scheduling.persistenceTimeout().isZero()
        && !scheduling.onePacket()
        && !REPEATABLE_SCHEDULERS.contains(scheduling.scheduler());
  }

  /** Never a plain TCP_CHECK, for which MySQL blocks the director. */
  private static String missingCheck(VirtualServerBuilder b, @Nullable VirtualServer server) {
    if (server != null && server.port() != 0) {
      if (server.protocol() == Protocol.UDP) {
        return "add " + checkOfUdp(server) + " in every real_server";
      }
      if (server.protocol() == Protocol.TCP
          && b.head instanceof VirtualServerBuilder.Head.Address) {
        return "add 'auto_check' to the virtual_server";
      }
    }
    return "add TCP_CHECK { half_open } in every real_server";
  }

  /** A file that keepalived could run gets no remark on its plain UDP_CHECK. */
  private boolean passesInSilence(RealServer real) {
    return !real.healthChecks().isEmpty()
        && real.bfdChecks().isEmpty()
        && real.healthChecks().stream()
            .allMatch(c ->
                c instanceof Checker.Udp udp
                    && (udp.isAdvisory() || config.cluster != null)
                    && !udp.requireReply());
  }

  /** The check that sees a silent death, by the service's port. */
  private static String checkOfUdp(VirtualServer server) {
    return switch (server.port()) {
      case 53 -> "DNS_CHECK { name NAME }";
      // Syslog, SNMP traps, NetFlow, IPFIX, sFlow and StatsD never reply.
      case 514, 162, 2055, 4739, 6343, 8125 -> "PING_CHECK { } and UDP_CHECK { advisory }";
      default -> "UDP_CHECK with payload and require_reply, or PING_CHECK if nothing replies,";
    };
  }

  /** Says what is odd about one, and returns whether it lacks a health check. */
  private boolean judge(VirtualServerBuilder b) {
    if (b.head instanceof VirtualServerBuilder.Head.Group(String name)
        && !config.serverGroups.containsKey(name)) {
      return false; // It selects nothing, which has been reported.
    }
    boolean checked = false;
    boolean any = false;
    boolean drained = false;
    PoolKeywords.Sorry sorry = b.find(SORRY_SERVER);
    for (RealServerBuilder real : b.reals) {
      checked |= real.checked || context.hasFailed(real, CHECKS);
      drained |= real.get(SERVER_WEIGHT) == 0;
      any |= real.get(SERVER_WEIGHT) > 0;
      if (sorry != null
          && real.address.equals(sorry.address())
          && (sorry.port() == 0 || real.port == 0 || real.port == sorry.port())) {
        diagnostics.lint(
            real.at,
            "real-is-sorry",
            "real_server " + Addresses.text(real.address) + " is the sorry server, too",
            "it gets all traffic when the others are down, even if it is down itself",
            "name another machine as sorry_server");
      }
    }
    if (!b.reals.isEmpty() && !any) {
      diagnostics.lint(
          b.at,
          "all-weights-zero",
          "every real server of virtual_server " + b.label() + " has weight 0",
          "the service accepts no new connections",
          "give at least one real_server a weight of 1 or more");
    }
    if (drained && any) {
      refusals(b);
    }
    if (b.get(OPS) && b.get(LB_KIND).method() == ForwardingMethod.NAT) {
      diagnostics.lint(
          b.at,
          "ops-nat",
          "answers of virtual_server " + b.label() + " come from the servers' own addresses",
          "ops does not track connections, so replies are not translated and clients"
              + " discard them",
          "use 'lb_kind DR', or remove 'ops'");
    }
    if (!checked) {
      redispatchWithoutCheck(b);
    }
    return !b.reals.isEmpty() && !checked && b.get(AUTO_CHECK, true);
  }

  private void redispatchWithoutCheck(VirtualServerBuilder b) {
    VirtualServer server = b.server;
    if (server != null
        && PoolPolicyKeywords.isRedispatchWritten(b)
        && server.limits().redispatch()
        && server.realServers().stream()
            .anyMatch(real ->
                !real.forwarding().method().translates() || !b.get(PERSISTENCE_TIMEOUT).isZero())) {
      diagnostics.lint(
          b.at(REDISPATCH),
          "redispatch",
          "redispatch needs a health check with DR, tunnels or persistence",
          "without a check, sluice cannot confirm that a server has failed, so it does not send the clients to another server",
          "add 'auto_check', or a check in each real_server");
    }
  }

  /** The hash leads a client to its server, whether that takes new ones or not. */
  private void refusals(VirtualServerBuilder b) {
    String scheduler = b.get(LB_ALGO);
    boolean hashes = scheduler.equals("sh") || scheduler.equals("mh");
    if (hashes
        && b.all(SCHEDULER_FLAGS).stream()
            .noneMatch(f -> f.equals("flag-1") || f.endsWith("-fallback"))) {
      diagnostics.lint(
          b.at,
          "hash-refuses",
          "a real server of virtual_server " + b.label() + " has weight 0",
          "clients that " + scheduler + " hashes to it are refused",
          "add '" + scheduler + "-fallback' to the virtual_server");
    }
  }

  private static boolean isWeb(RealServer real) {
    return real.checkers().stream()
        .anyMatch(c ->
            c instanceof Checker.Http http
                && http.tls() == null // HTTP/3 has TLS
                && http.connection().port() == real.port());
  }

  /** A real server that is the service itself, and a web service for UDP. */
  private void loops() {
    Map<String, TextSpan> places = new HashMap<>();
    for (VirtualServer server : configuration.virtualServers()) {
      if (server.port() != 0
          && server.protocol() == Protocol.UDP
          && server.realServers().stream().anyMatch(ServiceLint::isWeb)) {
        diagnostics.lint(
            config.virtualServers.stream()
                .filter(b -> b.label().equals(server.key().toString()))
                .findFirst()
                .map(b -> b.at)
                .orElse(null),
            "web-by-udp",
            "virtual_server "
                + server.key()
                + " uses UDP, but its servers are checked by HTTP on the same port",
            "HTTP clients use TCP, so they are refused",
            "write 'protocol TCP'");
      }
      for (RealServer real : server.realServers()) {
        if (real.port() == server.port() && real.address().equals(server.address())) {
          if (places.isEmpty()) {
            config.virtualServers.forEach(b -> places.putIfAbsent(b.label(), b.at));
          }
          diagnostics.lint(
              places.get(server.key().toString()),
              "real-is-service",
              "virtual_server " + server.key() + " names itself as real_server",
              "packets would loop",
              "write the servers' own addresses in the real_server lines");
        }
      }
    }
  }
}
