package dev.sluice.diagnose.firewall;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.firewall.AuditedService.Server;
import dev.sluice.diagnose.firewall.ChainWalk.Event;
import dev.sluice.diagnose.firewall.ChainWalk.State;
import dev.sluice.diagnose.firewall.ClientPaths.Leg;
import dev.sluice.diagnose.firewall.ClientPaths.Target;
import dev.sluice.diagnose.firewall.DroppingChain.Opening;
import dev.sluice.diagnose.firewall.FirewallBypass.Kind;
import dev.sluice.diagnose.firewall.Packet.Path;
import dev.sluice.diagnose.firewall.Packet.Phase;
import dev.sluice.diagnose.firewall.Rule.Change;
import dev.sluice.diagnose.firewall.Rule.Effect;
import dev.sluice.diagnose.firewall.Rule.SetMark;
import dev.sluice.diagnose.firewall.Rule.Verdict;
import dev.sluice.diagnose.host.HostFaultRules;
import dev.sluice.diagnose.host.HostNetworkState;
import dev.sluice.lvs.ServiceTable.MarkRule;
import java.math.BigInteger;
import java.net.Inet6Address;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tries to prove that the firewall leaves the packets of each service alone, at every hook that
 * they would pass with the kernel's IPVS. The eBPF data plane bypasses the firewall, so whatever is
 * not proved is a finding. An instance makes one evaluation on one thread.
 */
public final class FirewallAudit {
  /** Limits an audit of very many services and rules to some seconds. */
  private static final long MAX_STEPS = 10_000_000;

  private static final int MAX_LINES = 16;

  private final Firewall firewall;
  private final List<MarkRule> markRules;
  private final List<AuditedService> services;
  private final ClientPaths paths;
  private final boolean routesByMark;
  private final boolean hasBridge;

  /**
   * Whether IPVS keeps its packets in conntrack after it has forwarded them, or null if unknown.
   */
  private final @Nullable Boolean tracksForwarded;

  private final Map<List<?>, List<Chain>> chains = new HashMap<>();
  private final Map<List<?>, FirewallBypass> found = new LinkedHashMap<>();

  /**
   * The legs that admit all clients, each alone, with its service, and with its target and port.
   */
  private final Set<List<?>> open = new HashSet<>();

  /** The legs that a default denial closes, each with its target and port. */
  private final Map<List<?>, FirewallBypass> closed = new LinkedHashMap<>();

  private boolean hasRuleForService;
  private long steps;

  /**
   * Audits the services.
   *
   * @param markRules the configuration's {@code match} lines
   */
  public FirewallAudit(
      Firewall firewall,
      Configuration configuration,
      List<MarkRule> markRules,
      HostNetworkState host,
      List<AuditedService> services) {
    this.firewall = firewall;
    this.markRules = markRules;
    this.services = services;
    paths = new ClientPaths(firewall, configuration, markRules, host);
    routesByMark = host.routesByMark();
    hasBridge = paths.hasBridge();
    tracksForwarded =
        configuration.lvs().settings().contains(new LvsSetting("conntrack", 1))
            ? Boolean.TRUE
            : host.sysctl("net.ipv4.vs.conntrack").map(value -> !value.equals("0")).orElse(null);
    if (!firewall.isEmpty()) {
      services.forEach(this::audit);
      closed.forEach(this::classify);
    }
  }

  /**
   * Returns the first finding of each kind for each service, the most important kinds first. A
   * service with its own {@code allow} or {@code deny} lines has none for rules that filter.
   */
  public List<FirewallBypass> bypasses() {
    return found.values().stream().sorted(Comparator.comparing(FirewallBypass::kind)).toList();
  }

  /**
   * Returns why the services might behave differently without netfilter, as a clause that can
   * follow "because". The result is empty if they are proved not to.
   */
  public Optional<String> dependence() {
    for (AuditedService service : services) {
      if (!HostFaultRules.isReachedByMarkRules(service.key(), markRules)) {
        return Optional.of(service.name() + " gets its packets by a mark of the firewall");
      }
    }
    return bypasses().stream().filter(this::mattersToIpvs).findFirst().map(FirewallBypass::fact);
  }

  /** Returns whether a finding is a dependence. NAT rules miss what IPVS hides from conntrack. */
  public boolean mattersToIpvs(FirewallBypass bypass) {
    return bypass.kind().isDependence()
        && !(bypass.kind() == Kind.MASQUERADED && Boolean.FALSE.equals(tracksForwarded));
  }

  private void audit(AuditedService service) {
    for (Target target : paths.targets(service.key())) {
      // One port stands for all those that no rule on its way tells from it.
      for (Ranges rest = target.ports(); !rest.isEmpty(); ) {
        var trial = new Trial(service, target, rest.first().intValue());
        trial.run();
        rest = rest.minus(Ranges.of(0).upTo(Ranges.of(trial.nextPort - 1L)));
      }
      findSteering(service, target);
      String unreadable = firewall.unreadable();
      if (unreadable != null
          && found.values().stream().noneMatch(b -> b.cause().equals(unreadable))) {
        report(new FirewallBypass(service, target.vip(), Kind.UNJUDGED, unreadable, List.of()));
      }
    }
  }

  private void report(FirewallBypass bypass) {
    if (!(bypass.kind().filters() && bypass.service().filtersClients())) {
      found.putIfAbsent(List.of(bypass.service().key(), bypass.kind()), bypass);
    }
  }

  /** Decides whether a closed leg shows that the firewall was written with the services in mind. */
  private void classify(List<?> key, FirewallBypass bypass) {
    boolean directorPort = key.size() > 4;
    Kind kind = Kind.DEFAULT_DENIAL;
    if (open.contains(key)) {
      kind = Kind.BY_INTERFACE;
    } else if (open.contains(key.subList(0, 2))) {
      kind = Kind.BY_PORT;
    } else if (hasRuleForService || open.contains(key.subList(0, 1))) {
      kind = Kind.CLOSED;
    }
    if (!directorPort || kind == Kind.BY_PORT) {
      report(
          new FirewallBypass(bypass.service(), bypass.vip(), kind, bypass.cause(), bypass.lines()));
    }
  }

  /** Finds a rule that gives other packets the service's destination, or its mark. */
  private void findSteering(AuditedService service, Target target) {
    VirtualServer.Key key = service.key();
    Stream<Rule> marking =
        key.mark() == 0 || !HostFaultRules.isReachedByMarkRules(key, markRules)
            ? Stream.empty()
            : FirewallMarkRule.setting(firewall, key)
                .filter(rule -> !paths.matchLinesCover(key, rule));
    Stream<Rule> translating =
        firewall
            .rules(key.ipv6())
            .filter(
                rule -> rule.all(Change.class).anyMatch(change -> steers(rule, change, target)));
    Stream.concat(marking, translating)
        .findFirst()
        .ifPresent(rule ->
            report(
                new FirewallBypass(service, target.vip(), Kind.STEERED, rule.cause(), List.of())));
  }

  private static boolean steers(Rule rule, Change change, Target target) {
    Ranges ports =
        change.port().isEmpty()
            ? FirewallMarkRule.selected(rule, Field.DESTINATION_PORT)
            : change.port();
    Ranges family = Ranges.of(target.vip() instanceof Inet6Address ? 6 : 4);
    return change.effect() != Effect.SOURCE_NAT
        && !change.address().and(target.addresses()).isEmpty()
        && !ports.and(target.ports()).isEmpty()
        && !FirewallMarkRule.selected(rule, Field.FAMILY).and(family).isEmpty()
        && !FirewallMarkRule.selected(rule, Field.PROTOCOL)
            .and(Ranges.of(target.protocol().number()))
            .isEmpty();
  }

  /** Follows the packets of one port of a service on all their legs. */
  private final class Trial {
    private final AuditedService service;
    private final Target target;
    private final int port;

    /** Whether the port is the director's own, and only happens to be in the service's range. */
    private final boolean directorPort;

    private final Set<List<?>> done = new HashSet<>();

    /** The lowest higher port that a rule may treat differently. */
    private int nextPort = Integer.MAX_VALUE;

    private @Nullable String device;
    private Ranges clients = Ranges.NONE;

    Trial(AuditedService service, Target target, int port) {
      this.service = service;
      this.target = target;
      this.port = port;
      directorPort = paths.directorPorts.contains(port) && !target.ports().equals(Ranges.of(port));
      if (directorPort) {
        nextPort = port + 1;
      }
    }

    void run() {
      for (String each : paths.devices(target.vip())) {
        device = each;
        clients = paths.clients(service.key().ipv6(), device).and(target.sources());
        boolean untracked = false;
        for (Phase phase : List.of(Phase.FIRST, Phase.LATER)) {
          Leg request = paths.request(target, port, device, phase);
          Set<State> states = follow(request, Set.of(new State(0L, false)));
          untracked |= states.stream().anyMatch(State::untracked);
          for (Server server : service.servers()) {
            if (!paths.isLocal(server)) {
              followForwarded(paths.toServer(target, port, server, phase), states);
              followReplies(server, phase == Phase.FIRST ? Phase.ANSWER : phase, untracked);
            } else if (phase == Phase.FIRST) {
              followToLocalServer(request, server);
            }
          }
        }
      }
    }

    private void followReplies(Server server, Phase phase, boolean untracked) {
      if (server.method().translates()
          && server.address() instanceof Inet6Address == service.key().ipv6()) {
        Leg in = paths.reply(Path.REPLY_IN, target, port, device, server, phase);
        // Conntrack cannot place the reply to a request that it has not seen.
        in = untracked ? new Leg(in.packet().with(Field.STATE, Ranges.ALL), phase, server) : in;
        Set<State> states = follow(in, Set.of(new State(0L, false)));
        followForwarded(paths.reply(Path.REPLY_OUT, target, port, device, server, phase), states);
      }
    }

    /** Follows what IPVS has forwarded, which it hides from conntrack by default. */
    private void followForwarded(Leg leg, Set<State> states) {
      Set<State> hidden =
          states.stream().map(state -> new State(state.mark(), true)).collect(Collectors.toSet());
      if (!Boolean.TRUE.equals(tracksForwarded)) {
        var _ = follow(leg, hidden);
      }
      if (!Boolean.FALSE.equals(tracksForwarded)) {
        var _ = follow(leg, states);
      } else if (leg.phase() == Phase.FIRST) {
        // Whoever writes such a rule for eBPF expects it to work.
        walk(leg.packet(), states).events.stream()
            .filter(event -> event.step() instanceof Change c && c.effect() == Effect.SOURCE_NAT)
            .forEach(event -> reportChange(leg, event));
      }
    }

    private void followToLocalServer(Leg request, Server server) {
      int to = server.method().translates() && server.port() != 0 ? server.port() : port;
      Packet packet =
          server.method().translates()
              ? request
                  .packet()
                  .with(Field.DESTINATION, Ranges.of(server.address()))
                  .with(Field.DESTINATION_PORT, Ranges.of(to))
              : request.packet();
      ChainWalk walk = walk(packet, Set.of(new State(0L, false)));
      List<Event> drops = drops(walk);
      boolean expected = Objects.equals(device, paths.devices(target.vip()).getFirst());
      if (expected
          && target.ports().equals(Ranges.of(port))
          && !drops.isEmpty()
          && isClosed(walk, packet)) {
        report(finding(Kind.SERVER_CLOSED, drops.getLast(), opening(drops.getLast(), to)));
      }
    }

    private ChainWalk walk(Packet packet, Set<State> states) {
      var walk = new ChainWalk(firewall, packet, paths.devices());
      walk.passed = states.stream().collect(Collectors.toMap(state -> state, _ -> Ranges.ALL));
      if (steps <= MAX_STEPS) {
        steps += 1 + walk.run(chains(packet)).steps;
        walk.ports.forEach(listed -> nextPort = Math.min(nextPort, listed.nextBound(port)));
      }
      if (steps > MAX_STEPS || walk.isExhausted()) {
        String cause = "there are too many rules and services to evaluate";
        report(new FirewallBypass(service, target.vip(), Kind.UNJUDGED, cause, List.of()));
      }
      return walk;
    }

    private List<Chain> chains(Packet packet) {
      return chains.computeIfAbsent(
          List.of(packet.path(), packet.ipv6()),
          _ ->
              firewall.chains(packet.path(), packet.ipv6()).stream()
                  .filter(chain -> hasBridge || !chain.table().family.equals("bridge"))
                  .toList());
    }

    /** Judges a leg, and returns the states in which the packets leave it. */
    private Set<State> follow(Leg leg, Set<State> states) {
      Packet packet = leg.packet();
      if (chains(packet).isEmpty()
          || (!packet.path().isIncoming() && !done.add(List.of(packet, states, clients)))) {
        return states;
      }
      ChainWalk walk = walk(packet, states);
      walk.events.forEach(event -> reportChange(leg, event));
      if (!service.filtersClients()) {
        boolean hidden = states.stream().allMatch(State::untracked);
        judgeDrops(walk, packet, states, List.of(packet.path(), leg.phase(), hidden));
      }
      // A closed leg must not hide what the later ones do, because eBPF serves its clients.
      return walk.passed.isEmpty() ? states : Set.copyOf(walk.passed.keySet());
    }

    private void reportChange(Leg leg, Event event) {
      Server server = leg.server();
      Kind kind =
          switch (event.step()) {
            case SetMark _ when routesByMark && service.key().mark() == 0 -> Kind.CHANGED;
            case Change change ->
                switch (change.effect()) {
                  case SOURCE_NAT ->
                      server == null || server.method() == ForwardingMethod.FULLNAT
                          ? null
                          : Kind.MASQUERADED;
                  case DESTINATION_NAT -> Kind.REDIRECTED;
                  case REWRITE -> Kind.CHANGED;
                  case UNKNOWN -> Kind.UNJUDGED;
                };
            default -> null;
          };
      if (kind != null && !event.addresses().and(clients).isEmpty()) {
        report(finding(kind, event, List.of()));
      }
    }

    private List<Event> drops(ChainWalk walk) {
      return walk.events.stream()
          .filter(e -> e.step().equals(Verdict.DROP) && !e.addresses().and(clients).isEmpty())
          .toList();
    }

    private void judgeDrops(ChainWalk walk, Packet packet, Set<State> states, List<?> leg) {
      List<?> key = List.of(leg, service.key(), target, port);
      List<Event> drops = drops(walk);
      Ranges blocked = walk.blocked().and(clients);
      if (directorPort) {
        // Bans of single addresses there are meant for the director's own programs.
        if (blocked.size().compareTo(clients.size().shiftRight(1)) > 0 && !drops.isEmpty()) {
          closed.putIfAbsent(
              List.of(leg, service.key(), target, port, true),
              finding(Kind.CLOSED, drops.getLast(), List.of()));
        }
      } else if (drops.isEmpty()) {
        open.addAll(List.of(key, key.subList(0, 2), key.subList(0, 1)));
        hasRuleForService |=
            walk.events.stream()
                .anyMatch(e ->
                    e.targeted()
                        && e.step() instanceof Verdict
                        && !e.addresses().and(clients).isEmpty());
      } else if (blocked.isEmpty()) {
        report(finding(Kind.UNKNOWN, doubt(walk, drops), List.of()));
      } else {
        List<Event> certain =
            drops.stream()
                .filter(e -> e.certain() && !e.addresses().and(blocked).isEmpty())
                .toList();
        Optional<Event> targeted = certain.stream().filter(Event::targeted).findFirst();
        // Would the same happen to a port and an address that no rule names?
        Packet other = packet.unnamed();
        if (targeted.isEmpty() && isClosed(walk, packet) && isClosed(walk(other, states), other)) {
          Event last = drops.getLast();
          closed.putIfAbsent(
              key,
              finding(
                  Kind.CLOSED,
                  last,
                  packet.path() == Path.INPUT ? opening(last, port) : List.of()));
        } else {
          Event cause = targeted.orElse(certain.isEmpty() ? drops.getLast() : certain.getFirst());
          report(
              finding(
                  Kind.RESTRICTED,
                  cause,
                  packet.path() == Path.INPUT ? accessLines(walk.blocked()) : List.of()));
        }
      }
    }

    /**
     * Returns the rule to name when packets may be dropped: a drop, else an accept, else a call.
     */
    private Event doubt(ChainWalk walk, List<Event> drops) {
      List<Event> doubts =
          walk.events.stream().filter(e -> !e.certain() && !e.rule().steps().isEmpty()).toList();
      return Stream.of(
              drops.stream().filter(e -> !e.certain()),
              doubts.stream().filter(e -> e.step().equals(Verdict.ACCEPT)),
              doubts.stream(),
              drops.stream())
          .flatMap(Function.identity())
          .findFirst()
          .orElseThrow();
    }

    /**
     * Returns whether no client is admitted. A file with multicast adverts does not name the other
     * director, which is then a single neighbor and the only one that may send adverts.
     */
    private boolean isClosed(ChainWalk walk, Packet packet) {
      Ranges admitted = clients.minus(walk.blocked());
      if (!admitted.size().equals(BigInteger.ONE)
          || admitted.and(paths.neighbors(packet.ipv6(), _ -> true)).isEmpty()) {
        return admitted.isEmpty();
      }
      ChainWalk adverts = walk(packet.with(Field.PROTOCOL, "vrrp"), Set.of(new State(0L, false)));
      return clients.minus(adverts.blocked()).equals(admitted);
    }

    private List<String> opening(Event drop, int to) {
      String protocol = target.protocol().name().toLowerCase(Locale.ROOT);
      return target.ports().equals(Ranges.of(port))
          ? List.of(DroppingChain.remedy(drop.base(), new Opening(protocol, to, null)))
          : List.of();
    }

    private List<String> accessLines(Ranges blocked) {
      boolean ipv6 = service.key().ipv6();
      List<String> allow = Ranges.ALL.minus(blocked).prefixes(ipv6, MAX_LINES + 1);
      List<String> deny = blocked.prefixes(ipv6, MAX_LINES + 1);
      boolean allows = !allow.isEmpty() && allow.size() <= deny.size();
      List<String> networks = allows ? allow : deny;
      return networks.size() > MAX_LINES
          ? List.of()
          : networks.stream().map(net -> (allows ? "allow " : "deny ") + net).toList();
    }

    private FirewallBypass finding(Kind kind, Event event, List<String> lines) {
      return new FirewallBypass(service, target.vip(), kind, event.rule().cause(), lines);
    }
  }
}
