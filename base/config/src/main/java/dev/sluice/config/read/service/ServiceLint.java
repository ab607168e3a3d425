package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.BasicServiceKeywords.AUTO_CHECK;
import static dev.sluice.config.read.service.BasicServiceKeywords.LB_ALGO;
import static dev.sluice.config.read.service.BasicServiceKeywords.LB_KIND;
import static dev.sluice.config.read.service.QuorumKeywords.SORRY_SERVER;
import static dev.sluice.config.read.service.RealServerKeywords.SERVER_WEIGHT;
import static dev.sluice.config.read.service.SchedulingKeywords.OPS;
import static dev.sluice.config.read.service.SchedulingKeywords.PERSISTENCE_TIMEOUT;
import static dev.sluice.config.read.service.SchedulingKeywords.SCHEDULER_FLAGS;
import static dev.sluice.config.read.service.ServerFailureKeywords.REDISPATCH;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.check.CheckKind;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.Addresses;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Warns about virtual servers that are valid but probably wrong, such as a service without health
 * checks. keepalived gives none of these warnings. Each says what will happen and why, and none
 * changes whether the file is accepted.
 *
 * <p>{@code ConfigurationLoader} runs it on the finished configuration. It also marks the services
 * that caused no message, because only those may be reused by the next load.
 */
public final class ServiceLint {
  /** The keywords that open a health check block. */
  private static final Set<String> HEALTH_CHECK_KEYWORDS =
      Arrays.stream(CheckKind.values())
          .filter(CheckKind::checksHealth)
          .map(kind -> kind.keyword)
          .collect(Collectors.toUnmodifiableSet());

  /**
   * The ports on which UDP probably carries QUIC: HTTP/3, its usual alternative port, and DNS over
   * QUIC.
   */
  private static final Set<Integer> QUIC_PORTS = Set.of(443, 8443, 853);

  /** The schedulers that choose the same server for a client on every director. */
  private static final Set<String> DETERMINISTIC_SCHEDULERS =
      Set.of("sh", "mh", "maglev", "dh", "fo");

  private final ConfigurationBuilder config;
  private final Configuration configuration;
  private final ParseContext context;
  private final DiagnosticCollector diagnostics;

  public ServiceLint(
      ConfigurationBuilder config, Configuration configuration, ParseContext context) {
    this.config = config;
    this.configuration = configuration;
    this.context = context;
    this.diagnostics = context.diagnostics();
  }

  public void run() {
    config.virtualServers.forEach(this::lintService);
    checkForwardingMethods();
    checkLoopsAndProtocols();
    AccessListLimit.check(configuration, diagnostics);
    HiddenClientAddressLint.run(config.virtualServers, diagnostics);
    RealServerNameLint.run(config.virtualServers, diagnostics);
  }

  /**
   * Checks the forwarding methods of all services, including cached ones, because the result
   * depends on addresses elsewhere in the file.
   */
  private void checkForwardingMethods() {
    var lint = new FullNatLint(configuration, context);
    var directors = new DirectorAsRealServerLint(configuration.cluster(), diagnostics);
    for (VirtualServerBuilder b : config.virtualServers) {
      VirtualServer server = b.cached != null ? b.cached.server() : b.server;
      if (server != null) {
        long diagnosticsBefore = context.remarkCount();
        lint.check(b, server);
        directors.check(b, server);
        b.passedLint &= context.remarkCount() == diagnosticsBefore;
      }
    }
  }

  private void lintService(VirtualServerBuilder b) {
    if (b.cached != null) {
      b.passedLint = true;
      b.lacksHealthCheck = b.cached.unchecked();
    } else {
      long diagnosticsBefore = context.remarkCount();
      b.lacksHealthCheck = checkService(b);
      b.passedLint = context.remarkCount() == diagnosticsBefore;
    }
    VirtualServer server = b.cached != null ? b.cached.server() : b.server;
    if (b.lacksHealthCheck) {
      diagnostics.info(
          b.at,
          "no-check",
          "virtual_server " + b.label() + " has no health check",
          "a dead real server keeps its share of connections",
          suggestCheck(b, server));
    } else if (server != null
        && server.protocol() == Protocol.UDP
        && server.serversAndTemplates().stream().anyMatch(this::passesWithoutReply)) {
      diagnostics.info(
          b.at,
          "silent-death",
          "the check of virtual_server " + b.label() + " passes when the server does not reply",
          "a server keeps its share if it hangs, if a firewall drops its ICMP errors, or if it"
              + " loses power behind a router",
          "add " + suggestUdpCheck(server) + " in every real_server");
    }
    if (server != null) {
      AgentWeightLint.check(b, server, diagnostics);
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

  /**
   * Returns whether idle QUIC sessions may lose their server in a takeover. A session may begin
   * with one burst that is too short to be synced, and then stay idle for a long time.
   */
  private static boolean losesIdleSessions(VirtualServer server) {
    VirtualServer.Scheduling scheduling = server.scheduling();
    return server.protocol() == Protocol.UDP
        && QUIC_PORTS.contains(server.port())
        && server.realServers().size() != 1
        && scheduling.persistenceTimeout().isZero()
        && !scheduling.onePacket()
        && !DETERMINISTIC_SCHEDULERS.contains(scheduling.scheduler());
  }

  /**
   * Returns the advice for a service without a check. It never suggests a plain TCP_CHECK, because
   * MySQL blocks a host that repeatedly connects without logging in.
   */
  private static String suggestCheck(VirtualServerBuilder b, @Nullable VirtualServer server) {
    if (server != null && server.port() != 0) {
      if (server.protocol() == Protocol.UDP) {
        return "add " + suggestUdpCheck(server) + " in every real_server";
      }
      if (server.protocol() == Protocol.TCP
          && b.head instanceof VirtualServerBuilder.Head.Address) {
        return "add 'auto_check' to the virtual_server";
      }
    }
    return "add TCP_CHECK { half_open } in every real_server";
  }

  /**
   * Returns whether all checks of a server are UDP checks that pass without a reply. A plain
   * UDP_CHECK in a file without a {@code cluster} block does not count, because keepalived could
   * run that file.
   */
  private boolean passesWithoutReply(RealServer real) {
    return !real.healthChecks().isEmpty()
        && real.bfdChecks().isEmpty()
        && real.healthChecks().stream()
            .allMatch(c ->
                c instanceof Checker.Udp udp
                    && (udp.isAdvisory() || config.cluster != null)
                    && !udp.requireReply());
  }

  /** Suggests a check that detects a silently failed server, based on the service's port. */
  private static String suggestUdpCheck(VirtualServer server) {
    return switch (server.port()) {
      case 53 -> "DNS_CHECK { name NAME }";
      // Syslog, SNMP traps, NetFlow, IPFIX, sFlow and StatsD never reply.
      case 514, 162, 2055, 4739, 6343, 8125 -> "PING_CHECK { } and UDP_CHECK { advisory }";
      default -> "UDP_CHECK with payload and require_reply, or PING_CHECK if nothing replies,";
    };
  }

  /**
   * Reports the suspicious settings of one service, and returns whether it lacks a health check.
   */
  private boolean checkService(VirtualServerBuilder b) {
    if (b.head instanceof VirtualServerBuilder.Head.Group(String name)
        && !config.serverGroups.containsKey(name)) {
      return false; // The service's group does not exist, which has already been reported.
    }
    boolean checked = false;
    boolean anyWeighted = false;
    boolean drained = false;
    QuorumKeywords.SorryServerLine sorry = b.find(SORRY_SERVER);
    for (RealServerBuilder real : b.reals) {
      checked |= real.hasHealthCheck || context.hasFailed(real, HEALTH_CHECK_KEYWORDS);
      drained |= real.get(SERVER_WEIGHT) == 0;
      anyWeighted |= real.get(SERVER_WEIGHT) > 0;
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
    if (!b.reals.isEmpty() && !anyWeighted) {
      diagnostics.lint(
          b.at,
          "all-weights-zero",
          "every real server of virtual_server " + b.label() + " has weight 0",
          "the service accepts no new connections",
          "give at least one real_server a weight of 1 or more");
    }
    if (drained && anyWeighted) {
      warnIfHashRefusesClients(b);
    }
    // SIP persistence translates the replies even with ops.
    boolean sip = b.server != null && b.server.scheduling().persistenceEngine() != null;
    if (b.get(OPS) && b.get(LB_KIND).method() == ForwardingMethod.NAT && !sip) {
      diagnostics.lint(
          b.at,
          "ops-nat",
          "answers of virtual_server " + b.label() + " come from the servers' own addresses",
          "ops does not track connections, so replies are not translated and clients"
              + " discard them",
          "use 'lb_kind DR', or remove 'ops'");
    }
    if (!checked) {
      warnOfRedispatchWithoutCheck(b);
    }
    return !b.reals.isEmpty() && !checked && b.get(AUTO_CHECK, true);
  }

  private void warnOfRedispatchWithoutCheck(VirtualServerBuilder b) {
    VirtualServer server = b.server;
    if (server != null
        && ServerFailureKeywords.isRedispatchExplicit(b)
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

  /** Warns that sh and mh without fallback refuse the clients that hash to a server of weight 0. */
  private void warnIfHashRefusesClients(VirtualServerBuilder b) {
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

  private static boolean hasPlainHttpCheck(RealServer real) {
    return real.checkers().stream()
        .anyMatch(c ->
            c instanceof Checker.Http http
                // A check with TLS may belong to an HTTP/3 service, which does use UDP.
                && http.tls() == null
                && http.connection().port() == real.port());
  }

  private @Nullable TextSpan locate(VirtualServer server, Map<String, TextSpan> cache) {
    if (cache.isEmpty()) {
      config.virtualServers.forEach(b -> cache.putIfAbsent(b.label(), b.at));
    }
    return cache.get(server.key().toString());
  }

  /**
   * Warns about a real server with the service's own address and port, and about a UDP service
   * whose servers are checked by HTTP.
   */
  private void checkLoopsAndProtocols() {
    Map<String, TextSpan> locations = new HashMap<>();
    for (VirtualServer server : configuration.virtualServers()) {
      if (server.port() != 0
          && server.protocol() == Protocol.UDP
          && server.realServers().stream().anyMatch(ServiceLint::hasPlainHttpCheck)) {
        diagnostics.lint(
            locate(server, locations),
            "web-by-udp",
            "virtual_server "
                + server.key()
                + " uses UDP, but its servers are checked by HTTP on the same port",
            "HTTP clients use TCP, so they are refused",
            "write 'protocol TCP'");
      }
      for (RealServer real : server.realServers()) {
        if (real.port() == server.port() && real.address().equals(server.address())) {
          diagnostics.lint(
              locate(server, locations),
              "real-is-service",
              "virtual_server " + server.key() + " names itself as real_server",
              "packets would loop",
              "write the servers' own addresses in the real_server lines");
        }
      }
    }
  }
}
