package dev.sluice.diagnose.watch;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.symptom.ActiveSymptom;
import dev.sluice.diagnose.symptom.DropVerdict;
import dev.sluice.diagnose.symptom.LinkProbe;
import dev.sluice.diagnose.symptom.NetworkContext;
import dev.sluice.diagnose.symptom.ProbeResult;
import dev.sluice.diagnose.symptom.ServerFacts;
import dev.sluice.diagnose.symptom.ServerProbe;
import dev.sluice.diagnose.symptom.ServerRemedy;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.HandshakeMonitor;
import dev.sluice.lvs.symptom.Symptom;
import java.net.InetAddress;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds symptoms of clients that are not served, for all services: from the plane's counters and
 * from the links of this machine. On the core thread.
 */
final class ClientSymptoms {
  private static final System.Logger LOG = System.getLogger(ClientSymptoms.class.getName());

  /** Interval of checks. */
  private static final long TICK_NANOS = 1_000_000_000L;

  /**
   * Longest time for which probes alone keep a looping server out. It may serve again, and have a
   * firewall that drops our SYN.
   */
  private static final long LOOP_HOLD_NANOS = 300_000_000_000L;

  /** A node returns the packets of a new Service until its kube-proxy has heard of it, too. */
  private static final long KUBE_PROXY_NANOS = 30_000_000_000L;

  private final Map<VirtualServer.Key, HandshakeMonitor> judges = new HashMap<>();
  private Map<Object, ActiveSymptom> standing = new LinkedHashMap<>();

  private LinkProbe.Answer around = LinkProbe.Answer.NONE;

  private ServiceTable table = ServiceTable.empty();
  private Map<VirtualServer.Key, ServiceTable.Service> services = Map.of();

  /** The symptoms that ended in the last {@link #look} because their server listens again. */
  private final List<Symptom.Scope> restarted = new ArrayList<>();

  /** Services whose judges are observing something. */
  private final Set<VirtualServer.Key> watched = new HashSet<>();

  /** Services that {@link #around} has symptoms of. */
  private Set<VirtualServer.Key> concerned = Set.of();

  /** Servers that get no new connections, because they return all packets. */
  private Map<VirtualServer.Key, Set<RealKey>> out = Map.of();

  /** Servers behind routers that have served clients nevertheless. */
  private final Set<Way> proved = new HashSet<>();

  private record Way(VirtualServer.Key service, RealKey real, InetAddress router) {}

  /** A loop that the service's packets have shown, and when they last did. */
  private record Loop(Symptom.Returning sign, long nanos) {}

  private final Map<ServerProbe.Asked, Loop> loops = new HashMap<>();

  /** UDP has no handshake that could confirm a loop, so the first suspicion is logged. */
  private boolean mentionedUdp;

  private final ServerInquiries inquiries;

  private final Function<Symptom.Scope, ServerFacts> serverFacts;

  private final Function<ServiceTable.Service, Set<RealKey>> takenOut;
  private final Predicate<Symptom> contradicted;

  /** Whether a service's servers are the nodes or pods of Kubernetes. */
  private final Predicate<VirtualServer.Key> fromCluster;

  /** Finds the drops of this director that account for a service's unanswered connections. */
  interface OwnDrops {
    @Nullable DropVerdict explaining(VirtualServer.Key service, long connections);
  }

  private final OwnDrops drops;
  private final Function<Symptom.Scope, @Nullable String> settingThatDrops;
  private final Supplier<NameLookup> names;

  /** When each of these services came into the table. */
  private final Map<VirtualServer.Key, Long> addedAt = new HashMap<>();

  ClientSymptoms(
      ServerInquiries inquiries,
      Function<Symptom.Scope, ServerFacts> serverFacts,
      Function<ServiceTable.Service, Set<RealKey>> takenOut,
      Predicate<Symptom> contradicted,
      Predicate<VirtualServer.Key> fromCluster,
      OwnDrops drops,
      Function<Symptom.Scope, @Nullable String> settingThatDrops,
      Supplier<NameLookup> names) {
    this.drops = drops;
    this.settingThatDrops = settingThatDrops;
    this.names = names;
    this.serverFacts = serverFacts;
    this.takenOut = takenOut;
    this.contradicted = contradicted;
    this.fromCluster = fromCluster;
    this.inquiries = inquiries;
  }

  /** Takes the result of probing the links. */
  void around(LinkProbe.Answer seen) {
    around = seen;
    loops
        .keySet()
        .removeIf(a -> !seen.returning().contains(new LinkProbe.Direct(a.server(), a.vip())));
    concerned = concerned();
  }

  private Set<VirtualServer.Key> concerned() {
    if (around.returning().isEmpty() && around.routers().isEmpty()) {
      return Set.of();
    }
    Set<VirtualServer.Key> found = new HashSet<>();
    for (ServiceTable.Service s : table.services()) {
      if (s.reals().stream().anyMatch(r -> concerned(s.key(), r))) {
        found.add(s.key());
      }
    }
    return found;
  }

  private boolean concerned(VirtualServer.Key service, ServiceTable.Real r) {
    return r.method() == ForwardingMethod.DR
        && (around.routers().containsKey(r.key().address()) || comesBack(service, r));
  }

  private boolean comesBack(VirtualServer.Key service, ServiceTable.Real r) {
    var way = new LinkProbe.Direct(r.key().address(), service.address());
    return r.method() == ForwardingMethod.DR && around.returning().contains(way);
  }

  /**
   * Reads the plane's counters.
   *
   * @param plane null: nothing forwards
   * @param holds its table
   * @return whether the set of servers without new connections has changed
   */
  boolean look(@Nullable Plane plane, ServiceTable holds, long now) {
    follow(holds, now);
    loops.values().removeIf(loop -> now - loop.nanos >= LOOP_HOLD_NANOS);
    Set<VirtualServer.Key> due = new HashSet<>(watched);
    due.addAll(concerned);
    if (plane != null) {
      due.addAll(plane.changedServices());
    }
    Map<VirtualServer.Key, List<Plane.Handshakes>> totals =
        plane == null || due.isEmpty() ? Map.of() : plane.handshakes(due);
    var found = new ArrayList<Symptom>(around.taken());
    Map<VirtualServer.Key, Set<RealKey>> left = new HashMap<>();
    for (ServiceTable.Service s :
        due.isEmpty() ? List.<ServiceTable.Service>of() : table.services()) {
      List<Plane.Handshakes> counted = inRotation(s, totals.getOrDefault(s.key(), List.of()));
      if (s.reals().isEmpty() || counted.isEmpty()) {
        continue;
      }
      Long added = addedAt.get(s.key());
      if ((added != null && now - added < KUBE_PROXY_NANOS)
          || (plane != null && plane.isProxying(s.key()))) {
        // With a SYN proxy, what is half open is the flood's, and all that comes now counts as
        // established.
        judges.remove(s.key());
        watched.remove(s.key());
        continue;
      }
      HandshakeMonitor judge = judge(s, counted, now);
      // A list for each service: ten thousand services may each have a symptom, and are searched.
      var its = new ArrayList<Symptom>(judge.signs());
      returning(s, judge, its, left, now);
      routed(s, judge, its);
      found.addAll(its);
    }
    tell(plane, found, now);
    inquiries.tick(now);
    boolean news = !left.equals(out);
    out = left;
    return news;
  }

  /**
   * Leaves out the servers that a check or an operator has taken out but that the table still has,
   * with weight 0. They get no client that could end their symptom, and have their own problem.
   */
  private List<Plane.Handshakes> inRotation(
      ServiceTable.Service service, List<Plane.Handshakes> totals) {
    if (totals.isEmpty() || service.reals().stream().allMatch(real -> real.weight() > 0)) {
      return totals;
    }
    Set<RealKey> excluded = takenOut.apply(service);
    return totals.stream().filter(server -> !excluded.contains(server.real())).toList();
  }

  @SuppressWarnings("ReferenceEquality") // comparing ten thousand services would take longer
  private void follow(ServiceTable holds, long now) {
    if (holds == table) {
      return;
    }
    table = holds;
    services =
        holds.services().stream().collect(Collectors.toMap(ServiceTable.Service::key, s -> s));
    Set<VirtualServer.Key> keys = services.keySet();
    judges.keySet().retainAll(keys);
    addedAt.keySet().retainAll(keys);
    keys.stream().filter(fromCluster).forEach(key -> addedAt.putIfAbsent(key, now));
    watched.retainAll(keys);
    proved.removeIf(way -> !keys.contains(way.service));
    concerned = concerned();
  }

  /** Judges a service that has changed, or may have. */
  private HandshakeMonitor judge(ServiceTable.Service s, List<Plane.Handshakes> counted, long now) {
    HandshakeMonitor before = judges.getOrDefault(s.key(), HandshakeMonitor.fresh(now));
    if (!watched.contains(s.key())) {
      before = before.rested(now - TICK_NANOS);
    }
    HandshakeMonitor judge = before.look(s.key(), s.reals().getFirst().method(), counted, now);
    if (judge.idle()) {
      watched.remove(s.key());
      judges.put(s.key(), judge.resting());
    } else {
      watched.add(s.key());
      judges.put(s.key(), judge);
    }
    return judge;
  }

  /**
   * Finds servers that return the service's packets. That the probe's ICMP packet comes back is
   * only a suspicion: a server may take the service's port by a NAT rule and forward everything
   * else, as a Kubernetes node does.
   */
  private void returning(
      ServiceTable.Service s,
      HandshakeMonitor judge,
      List<Symptom> found,
      Map<VirtualServer.Key, Set<RealKey>> left,
      long now) {
    for (ServiceTable.Real r : s.reals()) {
      boolean looping = judge.out(r.key());
      if (comesBack(s.key(), r) && s.key().protocol() == Protocol.TCP && s.key().port() != 0) {
        looping |= confirmLoop(scope(s, r), found, now);
      }
      if (comesBack(s.key(), r)
          && s.key().protocol() == Protocol.UDP
          && !mentionedUdp
          && !addedAt.containsKey(s.key())) {
        mentionedUdp = true;
        LOG.log(
            System.Logger.Level.WARNING,
            "{0} sends ICMP packets for the virtual address back here. It keeps its clients,"
                + " because it may accept the port through a NAT rule. If it has no such rule: {1}",
            names.get().label(s.key()) + ": " + names.get().label(s.key(), r.key()),
            ServerRemedy.addVip(
                Addresses.text(r.key().address()), Addresses.text(s.key().address())));
      }
      if (looping) {
        left.computeIfAbsent(s.key(), _ -> new HashSet<>()).add(r.key());
      }
    }
  }

  /**
   * Whether a server that returns ICMP returns the service's packets, too; if so, that replaces its
   * other symptoms. The loop is remembered while the probes fail: the counters of a server that is
   * out show nothing, and clients that move to another server look as if it had served them.
   */
  private boolean confirmLoop(Symptom.Scope server, List<Symptom> found, long now) {
    ServerProbe.Asked asked = asked(server);
    // If this SYN comes back, too, the plane counts its rounds like those of a client's.
    if (inquiries.of(asked, now) != ProbeResult.Direct.SILENT) {
      loops.remove(asked);
      return false;
    }
    for (Symptom sign : found) {
      if (sign instanceof Symptom.Unanswered(var scope, var tried, boolean _)
          && scope.servers().equals(server.servers())
          && (tried.retried() || tried.significant())
          && tried.packets() >= HandshakeMonitor.ROUNDS * tried.connections()) {
        // The monitor alone cannot tell these packets from those of older connections.
        loops.put(asked, new Loop(new Symptom.Returning(server, tried), now));
      }
    }
    Loop loop = loops.get(asked);
    if (loop == null) {
      return false;
    }
    found.removeIf(sign -> {
      Symptom.Scope scope = scope(sign);
      return scope != null && scope.servers().equals(server.servers());
    });
    found.add(loop.sign);
    return true;
  }

  private static Symptom.Scope scope(ServiceTable.Service s, ServiceTable.Real r) {
    return new Symptom.Scope(s.key(), r.method(), List.of(r.key()), s.reals().size() == 1);
  }

  /** Finds servers of direct routing behind a router, unless clients show that it works. */
  private void routed(ServiceTable.Service s, HandshakeMonitor judge, List<Symptom> found) {
    for (ServiceTable.Real r : s.reals()) {
      InetAddress router = around.routers().get(r.key().address());
      if (router == null || r.method() != ForwardingMethod.DR) {
        continue;
      }
      var way = new Way(s.key(), r.key(), router);
      if (judge.serves(r.key())) {
        proved.add(way);
      }
      if (proved.contains(way)
          || found.stream().anyMatch(sign -> concerns(sign, s.key(), r.key()))) {
        continue;
      }
      found.add(new Symptom.BehindRouter(scope(s, r), router));
    }
  }

  private static boolean concerns(Symptom sign, VirtualServer.Key service, RealKey real) {
    Symptom.Scope scope = scope(sign);
    return scope != null && scope.service().equals(service) && scope.servers().contains(real);
  }

  /** The service and servers that a symptom concerns; null: only an address. */
  static Symptom.@Nullable Scope scope(Symptom sign) {
    return switch (sign) {
      case Symptom.Unanswered s -> s.scope();
      case Symptom.Unfinished s -> s.scope();
      case Symptom.Refused s -> s.scope();
      case Symptom.NoPort s -> s.scope();
      case Symptom.Returning s -> s.scope();
      case Symptom.BehindRouter s -> s.scope();
      case Symptom.AddressTaken _ -> null;
    };
  }

  private void tell(@Nullable Plane plane, List<Symptom> found, long now) {
    restarted.clear();
    if (found.isEmpty() && standing.isEmpty()) {
      return;
    }
    var next = new LinkedHashMap<Object, ActiveSymptom>();
    for (Symptom sign : found) {
      ActiveSymptom before = standing.get(sign.subject());
      if (before == null && contradicted.test(sign)) {
        continue;
      }
      ProbeResult reply = reply(sign, now);
      if (reply == null && before == null) {
        continue; // it is reported with its cause, in a moment
      }
      Symptom.Scope scope = scope(sign);
      ServerFacts servers = scope == null ? ServerFacts.UNKNOWN : serverFacts.apply(scope);
      ProbeResult known = reply == null && before != null ? before.scene().reply() : reply;
      if (!sign.isConfirmed(servers.down() || (known != null && known.showsFault()))) {
        if (scope != null
            && before != null
            && before.scene().reply() == ProbeResult.Direct.REFUSES) {
          restarted.add(scope);
        }
        continue;
      }
      if (before == null) {
        Instant since = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        before = new ActiveSymptom(sign, scene(plane, sign).with(reply), since);
      }
      NetworkContext scene = reply == null ? before.scene() : before.scene().with(reply);
      next.put(
          sign.subject(),
          new ActiveSymptom(
              sign, scene.withServers(servers), before.since(), dropped(sign, before)));
    }
    standing = next;
  }

  /** The drops behind a symptom. They stay its cause while no further client tries. */
  private @Nullable DropVerdict dropped(Symptom sign, ActiveSymptom before) {
    if (!(sign instanceof Symptom.Unanswered(var scope, var tried, boolean _))) {
      return null;
    }
    return before.dropped() != null
            && before.sign() instanceof Symptom.Unanswered earlier
            && earlier.tried().connections() == tried.connections()
        ? before.dropped()
        : drops.explaining(scope.service(), tried.connections());
  }

  /** The result of probing the symptom's first server; null: it is under way. */
  private @Nullable ProbeResult reply(Symptom sign, long now) {
    Symptom.Scope scope = scope(sign);
    boolean unanswered = sign instanceof Symptom.Unanswered || sign instanceof Symptom.Unfinished;
    if (!unanswered || scope == null || scope.service().mark() != 0) {
      return ProbeResult.Elsewhere.UNSEEN;
    }
    return inquiries.of(asked(scope), now);
  }

  private ServerProbe.Asked asked(Symptom.Scope scope) {
    RealKey server = scope.servers().getFirst();
    VirtualServer.Key service = scope.service();
    int port = server.port() == 0 ? service.port() : server.port();
    boolean direct = scope.method() == ForwardingMethod.DR;
    Tunnel tunnel = scope.method() == ForwardingMethod.TUN ? tunnel(service, server) : null;
    return new ServerProbe.Asked(
        server.address(), port, service.address(), service.port(), direct, tunnel);
  }

  private @Nullable Tunnel tunnel(VirtualServer.Key key, RealKey server) {
    ServiceTable.Service service = services.get(key);
    return service == null
        ? null
        : service.reals().stream()
            .filter(real -> real.key().equals(server))
            .map(ServiceTable.Real::tunnel)
            .findFirst()
            .orElse(null);
  }

  private NetworkContext scene(@Nullable Plane plane, Symptom sign) {
    Symptom.Scope scope = scope(sign);
    if (scope == null) {
      return NetworkContext.UNKNOWN;
    }
    InetAddress client = plane == null ? null : plane.waitingClient(scope.service());
    return NetworkContext.of(
        scope.servers().getFirst().address(), client, settingThatDrops.apply(scope));
  }

  /** The servers whose symptom has just ended because they no longer refuse the probe. */
  List<Symptom.Scope> restarted() {
    return List.copyOf(restarted);
  }

  /** The present symptoms. */
  List<ActiveSymptom> standing() {
    return List.copyOf(standing.values());
  }

  /** The servers that return all packets, by service. */
  public Map<VirtualServer.Key, Set<RealKey>> looping() {
    return out;
  }

  /** The question for the next probe of the links. */
  static LinkProbe.Question question(
      ServiceTable table, Set<InetAddress> held, Set<InetAddress> routers) {
    Set<LinkProbe.Direct> direct = new HashSet<>();
    Set<InetAddress> servers = new HashSet<>();
    Set<InetAddress> vips = new HashSet<>(held);
    for (ServiceTable.Service s : table.services()) {
      for (ServiceTable.Real r : s.reals()) {
        servers.add(r.key().address());
        if (r.method() == ForwardingMethod.DR && s.key().mark() == 0) {
          direct.add(new LinkProbe.Direct(r.key().address(), s.key().address()));
        }
      }
    }
    return new LinkProbe.Question(direct, servers, vips, routers);
  }
}
