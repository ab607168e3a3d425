package dev.sluice.config.read.service;

import static dev.sluice.config.read.global.MailKeywords.SMTP_ALERT_CHECKER;

import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.ServerNotification;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.service.VirtualServerGroup;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.address.LinkLocalLint;
import dev.sluice.config.read.check.CheckSettings;
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.table.Context;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Suggestion;
import java.math.BigInteger;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Virtual servers after reading: inheritance, corrections, cross checks. */
public final class VirtualServerCompletion {
  private final ConfigurationBuilder config;
  private final Context context;
  private final Diagnostics diagnostics;
  private final Scripts scripts;
  private final RealServerCompletion servers;

  public VirtualServerCompletion(ConfigurationBuilder config, Context context, Scripts scripts) {
    this.config = config;
    this.context = context;
    this.diagnostics = context.diagnostics();
    this.scripts = scripts;
    this.servers = new RealServerCompletion(config, context, scripts);
  }

  /** Services by address, and services by mark or group. */
  public record Services(List<VirtualServer> services, List<SelectedService> selected) {}

  public Services services() {
    Map<VirtualServer.Key, VirtualServer> result = new java.util.LinkedHashMap<>();
    List<SelectedService> selected = new ArrayList<>();
    for (VirtualServerBuilder b : config.virtualServers) {
      long remarks = context.remarks();
      VirtualServer server =
          b.known != null ? b.known.server() : inGroup(b) ? virtualServer(b) : null;
      b.server = server;
      b.completed = context.remarks() == remarks ? server : null;
      if (server == null) {
        continue;
      }
      SelectedService.Selector selector = selector(b);
      context
          .positions()
          .putIfAbsent(
              "virtual_server " + (selector == null ? server.key().toString() : b.label()),
              Diagnostics.position(b.at));
      if (selector != null) {
        selected.add(new SelectedService(selector, server, b.matches));
        continue;
      }
      VirtualServer before = result.get(server.key());
      if (before != null) {
        diagnostics.lint(
            b.at,
            "duplicate-service",
            "virtual_server " + server.key() + " is defined twice",
            "its real servers are merged into the first one",
            "put all real servers into one block",
            Diagnostics.first(context.positions().get("virtual_server " + server.key())));
        if (b.reals.stream().anyMatch(r -> r.written().origin != null)) {
          diagnostics.error(
              b.at,
              "server-source",
              "only the first block of virtual_server "
                  + server.key()
                  + " can use server discovery",
              "those of this one are left out",
              "put all real servers into one block");
        }
        result.put(server.key(), merged(before, server));
      } else {
        result.put(server.key(), server);
      }
    }
    return new Services(List.copyOf(result.values()), selected);
  }

  /** Whether the group that names it exists, if it has one; keepalived leaves it out without. */
  private boolean inGroup(VirtualServerBuilder b) {
    if (!(b.head instanceof VirtualServerBuilder.Head.Group(String name))
        || config.serverGroups.containsKey(name)) {
      return true;
    }
    diagnostics.lint(
        b.at,
        "unknown-group",
        context.thereIsNo("virtual_server_group", name, ""),
        "the service selects nothing",
        Suggestion.inFile(name, config.serverGroups.keySet())
            .map(near -> "did you mean '" + near + "'?")
            .orElse(""));
    return false;
  }

  private SelectedService.@Nullable Selector selector(VirtualServerBuilder b) {
    return switch (b.head) {
      case VirtualServerBuilder.Head.Address _ -> null;
      case VirtualServerBuilder.Head.Mark(long mark) ->
          new SelectedService.Selector.Mark(mark, family(b));
      case VirtualServerBuilder.Head.Group(String name) -> {
        VirtualServerGroups.Builder group = config.serverGroups.get(name);
        if (group != null
            && group.build().size().compareTo(BigInteger.valueOf(VirtualServerGroup.MOST)) > 0) {
          diagnostics.error(
              group.at,
              "group-too-large",
              "virtual_server_group '"
                  + name
                  + "' stands for "
                  + group.build().size()
                  + " services",
              "the first " + VirtualServerGroup.MOST + " are used",
              "a firewall mark with 'match destination NET' is one service for all of a network");
        }
        yield new SelectedService.Selector.Group(name);
      }
    };
  }

  /** The IP version of a service that a mark selects: as written, else that of its first server. */
  private static int family(VirtualServerBuilder b) {
    if (b.family != 0) {
      return b.family;
    }
    return !b.reals.isEmpty() && b.reals.get(0).address instanceof Inet4Address ? 4 : 6;
  }

  private static VirtualServer merged(VirtualServer first, VirtualServer second) {
    Map<RealServerCompletion.Endpoint, RealServer> reals = new java.util.LinkedHashMap<>();
    for (RealServer real : first.realServers()) {
      reals.put(new RealServerCompletion.Endpoint(real.address(), real.port()), real);
    }
    for (RealServer real : second.realServers()) {
      reals.putIfAbsent(new RealServerCompletion.Endpoint(real.address(), real.port()), real);
    }
    return (first.name() == null ? first.named(second.name()) : first)
        .with(List.copyOf(reals.values()));
  }

  /** Only programs of this machine reach such an address, and other machines cannot answer them. */
  private void loopback(VirtualServerBuilder b) {
    if (b.head instanceof VirtualServerBuilder.Head.Address at
        && at.address().isLoopbackAddress()
        && b.reals.stream().anyMatch(r -> !r.address.isLoopbackAddress())) {
      diagnostics.lint(
          b.at,
          "loopback-service",
          "virtual_server "
              + b.label()
              + ": programs of this machine ask it from a loopback address, which no other machine"
              + " can answer",
          "real servers elsewhere serve nobody, as with IPVS",
          "another address of this machine, for instance one of its own on lo: ip addr add"
              + " ADDRESS dev lo");
    }
  }

  private @Nullable VirtualServer virtualServer(VirtualServerBuilder b) {
    ServiceAddresses front = ServiceAddresses.of(config, b);
    ServiceDefaults.apply(b, front, config, context);
    if (b.protocol == null && front.addresses()) {
      diagnostics.error(
          b.at,
          "no-protocol",
          "virtual_server " + b.label() + context.hasNo(b, "protocol"),
          "UDP is used",
          "protocol TCP");
      b.protocol = Protocol.UDP;
    }
    if (b.reals.isEmpty()) {
      diagnostics.error(
          b.at,
          "no-real-server",
          "virtual_server " + b.label() + context.hasNo(b, "real_server"),
          "it is left out",
          "real_server ADDRESS PORT { … }");
      return null;
    }
    if (b.scheduler == null) {
      diagnostics.error(
          b.at,
          "no-scheduler",
          "virtual_server " + b.label() + context.hasNo(b, "lb_algo"),
          "wlc is used",
          "lb_algo wrr");
      b.scheduler = "wlc";
    }
    if (b.method == null && methodNeeded(b)) {
      diagnostics.error(
          b.at,
          "no-method",
          "virtual_server " + b.label() + context.hasNo(b, "lb_kind"),
          "NAT is used",
          "lb_kind DR");
    }
    ForwardingMethod method = b.method == null ? ForwardingMethod.NAT : b.method;
    b.method = method;
    b.fullNat = new FullNatCompletion(config, context, b);
    if (b.ops && front.addresses() && b.protocol != Protocol.UDP) {
      diagnostics.error(b.opsAt, "ops", "one packet scheduling is for UDP", "ops is cleared", "");
      b.ops = false;
    }
    if (b.haSuspend && front.marks()) {
      diagnostics.error(
          b.haSuspendAt,
          "ha-suspend",
          "ha_suspend has no meaning with fwmark",
          "it is cleared",
          "");
      b.haSuspend = false;
    }
    if (front.marks() && !front.addresses() && b.protocol != null) {
      diagnostics.warning(
          b.protocolAt,
          "fwmark-protocol",
          "an fwmark service has no protocol of its own",
          "it is ignored",
          "remove the line");
    }
    if (front.allPorts() && b.persistenceTimeout.isZero()) {
      diagnostics.error(
          b.at,
          "all-ports",
          "port 0, all ports, needs persistence",
          "persistence_timeout 360 is used",
          "persistence_timeout SECONDS");
      b.persistenceTimeout = Duration.ofMinutes(6);
    }
    if (b.head instanceof VirtualServerBuilder.Head.Group(String name)
        && !method.crossesFamilies()
        && front.mixes()) {
      diagnostics.lint(
          b.at,
          "group-family",
          "virtual_server_group "
              + name
              + " has addresses of another IP version than the real servers",
          "nobody serves these, and keepalived leaves the whole service out",
          "a group and a virtual_server for each IP version");
    }
    loopback(b);
    boolean alerts = b.smtpAlert != null ? b.smtpAlert : config.global.get(SMTP_ALERT_CHECKER);
    List<ServerSource> sources = new ArrayList<>();
    List<RealServer> reals = servers.complete(b, front, alerts, sources);
    quorum(b, reals, !sources.isEmpty());
    List<RealServer> kinds = new ArrayList<>(reals);
    sources.forEach(source -> kinds.add(source.template()));
    InetAddress address =
        switch (b.head) {
          case VirtualServerBuilder.Head.Address named -> named.address();
          case VirtualServerBuilder.Head.Mark _ -> family(b) == 4 ? ANY : ANY6;
          case VirtualServerBuilder.Head.Group _ -> ANY;
        };
    int port = b.head instanceof VirtualServerBuilder.Head.Address named ? named.port() : 0;
    // The messages come in this order.
    ServerNotification notification =
        scripts.notification(b.quorumUp, b.quorumDown, alerts, b.snmpName);
    VirtualServer.SorryServer sorry = sorryServer(b, front, method, port);
    ConnectionLimits limits = limits(b, SynProxies.of(b, kinds, sorry, front.ipv4(), diagnostics));
    return new VirtualServer(
        address,
        port,
        b.protocol == null ? Protocol.UDP : b.protocol,
        b.head instanceof VirtualServerBuilder.Head.Mark(long mark) ? mark : 0,
        new VirtualServer.Scheduling(
            b.scheduler,
            b.schedulerFlags,
            b.ops,
            b.hashed,
            b.persistenceTimeout,
            b.persistenceMask,
            b.persistenceEngine),
        Forwarding.by(method, b.tunnel),
        new VirtualServer.Pool(
            CheckSettings.resolve(b.checkSettings).startsDown(),
            b.omega,
            b.quorum,
            b.hysteresis,
            sorry,
            b.sorryInhibit,
            b.haSuspend,
            poolPolicy(b, sources)),
        limits,
        notification,
        reals,
        b.name);
  }

  private static final InetAddress ANY = InetAddress.ofLiteral("0.0.0.0");
  private static final InetAddress ANY6 = InetAddress.ofLiteral("::");

  private static boolean methodNeeded(VirtualServerBuilder b) {
    for (RealServerBuilder real : b.reals) {
      if (real.method == null) {
        return true;
      }
    }
    return b.sorryAddress != null && b.sorryMethod == null;
  }

  private VirtualServer.@Nullable SorryServer sorryServer(
      VirtualServerBuilder b, ServiceAddresses front, ForwardingMethod method, int port) {
    if (b.sorryAddress == null || b.sorryAt == null) {
      return null;
    }
    ForwardingMethod own = b.sorryMethod == null ? method : b.sorryMethod;
    if (!own.crossesFamilies() && b.sorryAddress instanceof Inet4Address != front.ipv4()) {
      diagnostics.error(
          b.sorryAt.at(),
          "address-family",
          "sorry_server " + Addresses.text(b.sorryAddress) + " is not of the family of its service",
          "it is left out",
          "only lb_kind FNAT and TUN can cross families");
      return null;
    }
    LinkLocalLint.lint(diagnostics, b.sorryAt.at(), "sorry_server", b.sorryAddress);
    int sorryPort = b.sorryPort == 0 ? port : b.sorryPort;
    if (!own.translates() && b.sorryPort != 0) {
      Integer asked = front.otherPort(b.sorryPort);
      if (asked != null || front.marks()) {
        diagnostics.warning(
            b.sorryAt.at(),
            "direct-port",
            "with "
                + own
                + " the port cannot change"
                + (asked == null ? "" : ": " + b.sorryPort + " is not " + asked),
            (asked == null ? "the client's" : asked) + " is used",
            "");
        sorryPort = port;
      }
    }
    return new VirtualServer.SorryServer(
        b.sorryAddress,
        sorryPort,
        RealServerCompletion.way(
            b, b.sorryAddress, own, b.sorryMethod == null ? b.tunnel : b.sorryTunnel));
  }

  private @Nullable PoolPolicy poolPolicy(VirtualServerBuilder b, List<ServerSource> sources) {
    if (!b.slowStart.isZero() && UNWEIGHTED.contains(String.valueOf(b.scheduler))) {
      diagnostics.lint(
          b.at,
          "slow-start-unweighted",
          "slow_start changes weights, but lb_algo " + b.scheduler + " ignores weights",
          "recovered servers get their whole share at once",
          "lb_algo wrr, wlc, or another one with weights");
    }
    if (b.failOpen != null && b.sorryAddress != null) {
      diagnostics.lint(
          b.at,
          "fail-open-and-sorry",
          "fail_open and sorry_server both say where traffic goes when servers are down",
          "fail_open takes precedence; the sorry server is only used if the quorum is"
              + " lost without it",
          "keep one of them");
    }
    int passive = b.passive > 0 && isIgnoredWithStandbys(b, b.at, "passive_check") ? 0 : b.passive;
    Site.Tiers tiers = config.site == null ? null : config.site.tiers();
    return b.slowStart.isZero()
            && b.failOpen == null
            && passive == 0
            && sources.isEmpty()
            && tiers == null
        ? null
        : new PoolPolicy(b.slowStart, b.failOpen, passive, sources, tiers);
  }

  /** Schedulers that treat all weights above 0 alike. */
  private static final Set<String> UNWEIGHTED = Set.of("rr", "lc", "dh", "fo", "lblc", "lblcr");

  private ConnectionLimits limits(VirtualServerBuilder b, ConnectionLimits.SynProxy synProxy) {
    ClientGroups.Lists lists =
        config.clientGroups.addTo(
            new ClientGroups.Lists(ofFamily(b, b.allow, "allow"), ofFamily(b, b.deny, "deny")),
            b,
            hasIpv4Clients(b),
            context);
    ConnectionLimits limits =
        new ConnectionLimits(
            b.timeoutTcp,
            b.timeoutTcpFin,
            b.timeoutUdp,
            b.lostServer,
            lists.allow(),
            lists.deny(),
            b.newConnections,
            synProxy,
            new ConnectionLimits.Drain(b.drainIdle, b.drainUdp),
            redispatches(b));
    return limits.equals(ConnectionLimits.none()) ? ConnectionLimits.none() : limits;
  }

  private boolean redispatches(VirtualServerBuilder b) {
    if (b.redispatch && !b.carriesTcp()) {
      diagnostics.lint(
          b.redispatchAt,
          "redispatch",
          "redispatch is for TCP, and virtual_server " + b.label() + " is not",
          "it stays off",
          "remove the line, or add 'protocol TCP'");
      return false;
    }
    return b.redispatch && !isIgnoredWithStandbys(b, b.redispatchAt, "redispatch");
  }

  private boolean isIgnoredWithStandbys(
      VirtualServerBuilder b, @Nullable TextSpan at, String keyword) {
    if (b.hasStandbys()) {
      diagnostics.lint(
          at,
          "fo-verdict-only",
          keyword + " would send clients of virtual_server " + b.label() + " to a standby",
          "it stays off: with lb_algo fo only the verdict of a check moves clients",
          "remove the line; a shorter delay_loop makes the verdict come sooner");
    }
    return b.hasStandbys();
  }

  /** Clients have the family of the service's address. */
  private boolean hasIpv4Clients(VirtualServerBuilder b) {
    return switch (b.head) {
      case VirtualServerBuilder.Head.Address(InetAddress address, int _) ->
          address instanceof Inet4Address;
      case VirtualServerBuilder.Head.Mark _, VirtualServerBuilder.Head.Group _ -> family(b) == 4;
    };
  }

  private List<ConnectionLimits.Net> ofFamily(
      VirtualServerBuilder b, List<ConnectionLimits.Net> nets, String keyword) {
    boolean ipv4 = hasIpv4Clients(b);
    List<ConnectionLimits.Net> fit = new ArrayList<>();
    for (ConnectionLimits.Net net : nets) {
      if (net.address() instanceof Inet4Address == ipv4) {
        fit.add(net);
      } else {
        diagnostics.error(
            b.at,
            "network-family",
            keyword + " " + net + " of virtual_server " + b.label() + " is of the other IP version",
            "it is left out",
            "");
      }
    }
    return fit;
  }

  /**
   * Makes the quorum fit the weights; where {@code more} servers are looked up, any may be reached.
   */
  private void quorum(VirtualServerBuilder b, List<RealServer> reals, boolean more) {
    long total = more ? Integer.MAX_VALUE : 0;
    for (RealServer real : reals) {
      total += real.weight();
    }
    if (b.quorum == 1 && total == 0) {
      // That every weight is 0 has been reported.
      diagnostics.silently(Diagnostics.Effect.ERROR);
    } else if (b.quorum > total) {
      long reduced = Math.max(1, total);
      diagnostics.warning(
          b.quorumAt == null ? b.at : b.quorumAt,
          "quorum-too-large",
          "quorum " + b.quorum + " is more than the sum of weights, " + total,
          "it is reduced to " + reduced,
          "");
      b.quorum = (int) reduced;
    }
    if (b.hysteresis >= b.quorum) {
      if (b.hysteresis > 0) {
        diagnostics.error(
            b.quorumAt == null ? b.at : b.quorumAt,
            "hysteresis-too-large",
            "hysteresis " + b.hysteresis + " is not less than quorum " + b.quorum,
            (b.quorum - 1) + " is used",
            "");
      }
      b.hysteresis = b.quorum - 1;
    }
    if (total > 0 && (long) b.quorum + b.hysteresis > total) {
      diagnostics.lint(
          b.quorumAt == null ? b.at : b.quorumAt,
          "hysteresis-out-of-reach",
          "quorum %d with hysteresis %d is regained at %d, but all weights together are %d"
              .formatted(b.quorum, b.hysteresis, b.quorum + b.hysteresis, total),
          "all of them are enough here; keepalived never regains it",
          "no more than %d together".formatted(total));
    }
  }
}
