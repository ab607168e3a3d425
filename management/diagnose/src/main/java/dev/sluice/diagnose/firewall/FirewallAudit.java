package dev.sluice.diagnose.firewall;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.diagnose.firewall.ChainWalk.Ending;
import dev.sluice.diagnose.firewall.ClientPaths.Target;
import dev.sluice.diagnose.firewall.FirewallBypass.Kind;
import dev.sluice.diagnose.firewall.RuleEvaluator.Outcome;
import dev.sluice.diagnose.host.HostFaultRules;
import dev.sluice.diagnose.host.HostNetworkState;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.math.BigInteger;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds out what the firewall does with a new connection to each service. The kernel's IPVS obeys
 * the firewall, and the eBPF data plane bypasses it, so the result shows whether the two differ on
 * this host. An instance serves one evaluation on one thread.
 */
public final class FirewallAudit {
  /** Limits an audit of very many services and rules to some seconds. */
  private static final long MAX_STEPS = 2_000_000;

  private static final int MAX_LINES = 16;

  /** The names that fail2ban gives to the chains and sets of its SSH jails. */
  private static final Pattern SSH_BAN = Pattern.compile("(?:f2b|fail2ban|addr6?-set)-ssh");

  private static final Pattern SETS_MARK = Pattern.compile("mark set |-j (CONN)?MARK ");
  private static final Pattern NAMES_INTERFACE =
      Pattern.compile("(?:\\biif(?:name)?|-i) (?!(?:!= )?\"?lo\\b)|hook ingress");

  private final Firewall firewall;
  private final Configuration configuration;
  private final List<MarkRule> markRules;
  private final HostNetworkState host;
  private final ClientPaths paths;
  private final boolean setsMarks;
  private final boolean namesInterfaces;
  private final boolean hasSshBans;
  private long steps;

  /** A source NAT rule that hides the clients of a service from one of its NAT servers. */
  public record Masquerade(AuditedService service, String cause) {
    /** Says what the firewall does, and names the rule. */
    public String fact() {
      return "the firewall masquerades the clients of " + service.name() + " (" + cause + ")";
    }
  }

  /**
   * What the input path does with one packet from all sources.
   *
   * @param blocked the sources that are dropped for sure
   */
  private record Passage(List<Ending> endings, Ranges blocked) {
    Optional<Ending> first(Outcome outcome, Ranges clients) {
      return all(outcome, clients).stream().findFirst();
    }

    List<Ending> all(Outcome outcome, Ranges clients) {
      return endings.stream()
          .filter(e -> e.outcome() == outcome && !e.sources().and(clients).isEmpty())
          .toList();
    }
  }

  /**
   * Prepares an audit.
   *
   * @param markRules the configuration's {@code match} lines
   */
  public FirewallAudit(
      Firewall firewall,
      Configuration configuration,
      List<MarkRule> markRules,
      HostNetworkState host) {
    this.firewall = firewall;
    this.configuration = configuration;
    this.markRules = markRules;
    this.host = host;
    this.paths = new ClientPaths(firewall, configuration, markRules, host);
    this.setsMarks = firewall.lines().anyMatch(SETS_MARK.asPredicate());
    this.namesInterfaces = firewall.lines().anyMatch(NAMES_INTERFACE.asPredicate());
    this.hasSshBans = firewall.lines().anyMatch(SSH_BAN.asPredicate());
  }

  /**
   * Returns why the services would behave differently without netfilter, as a clause that can
   * follow "because". The result is empty if they do not depend on netfilter.
   */
  public Optional<String> dependence(List<AuditedService> services) {
    for (AuditedService service : services) {
      if (!HostFaultRules.isReachedByMarkRules(service.key(), markRules)) {
        return Optional.of(service.name() + " gets its packets by a mark of the firewall");
      }
    }
    if (firewall.unreadable() != null && firewall.hasTools()) {
      return Optional.of("the firewall may apply to the services: " + firewall.unreadable());
    }
    List<FirewallBypass> bypasses = bypasses(services);
    // A firewall that admits no client of any service was not written for IPVS.
    boolean allClosed =
        bypasses.stream().filter(b -> b.kind() == Kind.CLOSED).count() == services.size();
    return bypasses.stream()
        .filter(b ->
            switch (b.kind()) {
              case RESTRICTED, BY_INTERFACE, BY_PORT, UNKNOWN -> true;
              case CLOSED -> !allClosed;
              case REDIRECTED, SSH_BANS -> false;
            })
        .min(Comparator.comparing(FirewallBypass::kind))
        .map(FirewallBypass::fact)
        .or(() ->
            masquerades(services).stream()
                .filter(_ -> ipvsUsesConntrack())
                .findFirst()
                .map(Masquerade::fact));
  }

  /**
   * Returns false if IPVS hides its packets from conntrack, so that no NAT rule applies to them.
   */
  public boolean ipvsUsesConntrack() {
    return configuration.lvs().settings().contains(new LvsSetting("conntrack", 1))
        || !host.sysctl("net.ipv4.vs.conntrack").equals(Optional.of("0"));
  }

  /**
   * Returns the most important finding for each service whose clients the firewall does not simply
   * accept. Services with their own {@code allow} or {@code deny} lines are left out.
   */
  public List<FirewallBypass> bypasses(List<AuditedService> services) {
    var found = new ArrayList<FirewallBypass>();
    for (AuditedService service : services) {
      if (!service.filtersClients()) {
        List<Target> targets = paths.targets(service.key());
        List<FirewallBypass> all =
            targets.stream().flatMap(target -> evaluate(service, target).stream()).toList();
        boolean partlyOpen =
            all.stream().filter(b -> b.kind() == Kind.CLOSED).count() < targets.size();
        all.stream()
            .min(Comparator.comparing(FirewallBypass::kind))
            .map(b -> partlyOpen && b.kind() == Kind.CLOSED ? withKind(b, Kind.BY_PORT) : b)
            .ifPresent(found::add);
      }
    }
    return found;
  }

  private Optional<FirewallBypass> evaluate(AuditedService service, Target target) {
    if (steps > MAX_STEPS) {
      String cause = "there are too many rules and services to evaluate";
      return Optional.of(
          new FirewallBypass(service, target.address(), Kind.UNKNOWN, cause, List.of()));
    }
    String device = paths.device(target.address());
    FirewallBypass main = evaluate(service, target, device, SSH_BAN.asPredicate());
    if (namesInterfaces && (main == null || main.kind() != Kind.RESTRICTED)) {
      for (String other : paths.devices()) {
        FirewallBypass there = evaluate(service, target, other, SSH_BAN.asPredicate());
        FirewallBypass either = there == null ? main : there;
        if (either != null && (main == null || there == null || main.kind() != there.kind())) {
          return Optional.of(withKind(either, Kind.BY_INTERFACE));
        }
      }
    }
    if (main == null && hasSshBans) {
      return Optional.ofNullable(evaluate(service, target, device, _ -> false))
          .map(bans -> withKind(bans, Kind.SSH_BANS));
    }
    return Optional.ofNullable(main);
  }

  private static FirewallBypass withKind(FirewallBypass bypass, Kind kind) {
    return new FirewallBypass(bypass.service(), bypass.vip(), kind, bypass.cause(), List.of());
  }

  /** Evaluates the input path on one interface. Returns null if it accepts every client. */
  private @Nullable FirewallBypass evaluate(
      AuditedService service, Target target, @Nullable String device, Predicate<String> skipped) {
    boolean ipv6 = service.key().ipv6();
    Ranges clients = paths.clients(ipv6).and(target.sources());
    Passage passage =
        follow(incoming(service, target, device, target.protocol().number()), skipped);
    Ranges blocked = passage.blocked.and(clients);
    if (blocked.isEmpty()) {
      Optional<Ending> drop = passage.first(Outcome.DROPPED, clients);
      Kind kind = drop.isPresent() ? Kind.UNKNOWN : Kind.REDIRECTED;
      return drop.flatMap(_ -> passage.endings.stream().filter(e -> !e.certain()).findFirst())
          .or(() -> drop)
          .or(() -> passage.first(Outcome.TRANSLATED, clients))
          .map(e -> new FirewallBypass(service, target.address(), kind, e.cause(), List.of()))
          .orElse(null);
    }
    Ranges admitted = clients.minus(blocked);
    List<Ending> drops = passage.all(Outcome.DROPPED, blocked);
    Optional<Ending> targeted = drops.stream().filter(e -> e.targeted() && e.certain()).findFirst();
    String cause = targeted.orElse(drops.getFirst()).cause();
    if (targeted.isEmpty() && (admitted.isEmpty() || isPeer(admitted, service, target, device))) {
      return new FirewallBypass(service, target.address(), Kind.CLOSED, cause, List.of());
    }
    List<String> allow = Ranges.ALL.minus(passage.blocked).prefixes(ipv6, MAX_LINES + 1);
    List<String> deny = passage.blocked.prefixes(ipv6, MAX_LINES + 1);
    boolean allows = !allow.isEmpty() && allow.size() <= deny.size();
    List<String> networks = allows ? allow : deny;
    List<String> lines =
        networks.size() > MAX_LINES
            ? List.of()
            : networks.stream().map(net -> (allows ? "allow " : "deny ") + net).toList();
    return new FirewallBypass(service, target.address(), Kind.RESTRICTED, cause, lines);
  }

  /**
   * Returns whether the admitted source is the other director, which a file with multicast adverts
   * does not name. That is a single neighbor, which is also the only one that may send adverts.
   */
  private boolean isPeer(
      Ranges admitted, AuditedService service, Target target, @Nullable String device) {
    boolean ipv6 = service.key().ipv6();
    if (!admitted.size().equals(BigInteger.ONE) || admitted.and(paths.neighbors(ipv6)).isEmpty()) {
      return false;
    }
    Passage adverts = follow(incoming(service, target, device, Packet.VRRP), _ -> false);
    return paths.clients(ipv6).minus(adverts.blocked).equals(admitted);
  }

  private Packet incoming(
      AuditedService service, Target target, @Nullable String device, int protocol) {
    return new Packet(
        Packet.Path.INPUT,
        service.key().ipv6(),
        device,
        protocol,
        target.address(),
        protocol == Packet.VRRP ? 0 : target.port(),
        false,
        mark(service),
        null);
  }

  private @Nullable Long mark(AuditedService service) {
    return service.key().mark() == 0 && setsMarks ? null : Long.valueOf(service.key().mark());
  }

  private Passage follow(Packet packet, Predicate<String> skipped) {
    var endings = new ArrayList<Ending>();
    Ranges blocked = Ranges.NONE;
    for (RuleListing listing : firewall.listings()) {
      var walk = new ChainWalk(listing, packet, skipped);
      for (NetfilterChain chain : listing.baseChains(packet)) {
        if (!chain.belongsToSluice()) {
          List<Ending> ofChain = walk.fromHook(chain);
          Ranges passed = ChainWalk.sources(ofChain, e -> e.outcome() != Outcome.DROPPED);
          blocked = blocked.or(Ranges.ALL.minus(passed));
          endings.addAll(ofChain);
        }
      }
      steps += walk.steps();
    }
    return new Passage(endings, blocked);
  }

  /**
   * Returns a source NAT rule for each service whose clients it would translate. A rule for the
   * traffic that some network sends anywhere, such as Docker's, is not meant for clients.
   */
  public List<Masquerade> masquerades(List<AuditedService> services) {
    if (firewall.lines().noneMatch(FirewallRule.SOURCE.asPredicate())) {
      return List.of();
    }
    steps = 0;
    var found = new ArrayList<Masquerade>();
    for (AuditedService service : services) {
      List<Target> targets =
          service.natServers().isEmpty() ? List.of() : paths.targets(service.key());
      service.natServers().stream()
          .takeWhile(_ -> steps <= MAX_STEPS)
          .flatMap(server -> targets.stream().flatMap(t -> masquerade(service, t, server).stream()))
          .findFirst()
          .ifPresent(found::add);
    }
    return found;
  }

  private Optional<Masquerade> masquerade(AuditedService service, Target target, RealKey server) {
    boolean ipv6 = server.address() instanceof Inet6Address;
    var packet =
        new Packet(
            Packet.Path.POSTROUTING,
            ipv6,
            host.routeInAnyVrf(server.address())
                .map(route -> host.nameOf(route.outInterface()))
                .orElse(null),
            target.protocol().number(),
            server.address(),
            server.port() == 0 ? target.port() : server.port(),
            false,
            mark(service),
            new InetSocketAddress(target.address(), target.port()));
    Ranges clients = paths.clients(ipv6).minus(Ranges.of(server.address()));
    BigInteger half = clients.size().shiftRight(1);
    return follow(packet, _ -> false).all(Outcome.TRANSLATED, clients).stream()
        .filter(e ->
            e.targeted() || (e.certain() && e.sources().and(clients).size().compareTo(half) > 0))
        .findFirst()
        .map(e -> new Masquerade(service, e.cause()));
  }
}
