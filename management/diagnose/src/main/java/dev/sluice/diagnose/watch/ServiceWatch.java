package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.diagnose.machine.Obstacles;
import dev.sluice.diagnose.symptom.ActiveSymptom;
import dev.sluice.diagnose.symptom.DroppedAdvert;
import dev.sluice.diagnose.symptom.FormerMaster;
import dev.sluice.diagnose.symptom.LinkProbe;
import dev.sluice.diagnose.symptom.ServerFacts;
import dev.sluice.diagnose.symptom.ServerProbe;
import dev.sluice.director.DirectorView;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.port.Input;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneWarning;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.symptom.Symptom;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpSnapshot;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Looks for reasons why clients are not served: in the plane's counters, on the links, in the
 * machine's settings and in the adverts that VRRP drops. On the core thread.
 */
public final class ServiceWatch {
  private final DirectorView view;
  private final Consumer<Input> director;
  private final DroppedAdverts adverts = new DroppedAdverts();
  private final Obstacles obstacles;
  private final ClientProblems clients;
  private final ClientSymptoms signs;
  private final DropWatch drops;
  private final MissingReplies replies;
  private final TrafficMeter traffic = new TrafficMeter();
  private final LinkWatch links;
  private final TunnelWatch tunnels;
  private ServiceTable tunnelsTable = ServiceTable.empty();
  private final TableWatch table;
  private final LocalPortWatch localPorts;
  private Map<String, Symptom.AddressTaken> claims = Map.of();
  private Instant claimsProbedAt = Instant.EPOCH;

  /** A probe in which a director that is also a server claims a VIP; it waits for VRRP's state. */
  private LinkProbe.@Nullable Answer undecided;

  /** For the thread that probes servers. */
  private volatile Set<InetAddress> vips = Set.of();

  /**
   * Looks at nothing until {@link #tick}.
   *
   * @param director gets the servers that send their packets back, and the obstacles
   * @param freed gets a virtual address that another machine claimed and no longer does
   */
  public ServiceWatch(
      DirectorView view,
      Executor core,
      Consumer<JournalEvent> journal,
      Consumer<Input> director,
      Consumer<InetAddress> freed) {
    this.view = view;
    this.director = director;
    this.drops = new DropWatch(view);
    this.obstacles =
        new Obstacles(
            view, service -> ClientProblems.getsClients(view, service), director, journal);
    this.signs =
        new ClientSymptoms(
            new ServerInquiries(core, asked -> ServerProbe.at(asked, vips)),
            this::serverFacts,
            service -> ClientProblems.takenOut(view, service),
            traffic::contradicts,
            view::isFromCluster,
            drops::explaining,
            obstacles::settingThatDrops,
            view::names);
    this.clients = new ClientProblems(view, traffic, journal);
    this.replies = new MissingReplies(view, traffic);
    this.links = new LinkWatch(core, view::held, this::around, freed);
    this.tunnels = new TunnelWatch(TunnelWatch.sending(view, core));
    this.table = new TableWatch(journal);
    this.localPorts = new LocalPortWatch(journal);
  }

  /**
   * Looks at everything; once a second.
   *
   * @param plane null: nothing forwards
   */
  public void tick(@Nullable Plane plane) {
    long now = System.nanoTime();
    traffic.sample(plane, view.inForce());
    vips = view.virtualAddresses();
    links.tick(view.inForce(), adverts.senders(), now);
    probeTunnels(now);
    if (plane != null) {
      obstacles.tick(plane, now);
      table.look(plane.tableUse());
      if (localPorts.due()) {
        localPorts.look(plane.localPorts(), view.names());
      }
    }
    drops.update(plane, now);
    if (signs.look(plane, view.inForce(), now)) {
      director.accept(new Input.Looping(signs.looping()));
    }
    signs.restarted().forEach(clients::onRestarted);
    clients.update(signs.standing(), plane, now);
    replies.update(plane);
    drops.log(() -> problems(plane));
  }

  @SuppressWarnings("ReferenceEquality") // comparing ten thousand services would take longer
  private void probeTunnels(long now) {
    if (view.inForce() != tunnelsTable) {
      tunnelsTable = view.inForce();
      tunnels.setTargets(TunnelWatch.targets(view));
    }
    tunnels.tick(now);
  }

  /** Tells the director at once what a new table needs and the machine lacks. */
  public void lookForObstacles(Plane plane) {
    obstacles.onTable(plane, System.nanoTime());
  }

  /** Another machine with an address of a VRRP instance usually is a second master. */
  private void around(LinkProbe.Answer seen) {
    var others = new ArrayList<Symptom.AddressTaken>();
    Map<String, Symptom.AddressTaken> ofInstances = new HashMap<>();
    for (Symptom.AddressTaken taken : seen.taken()) {
      Set<String> owners = view.instancesOf(taken.vip());
      if (taken.server() || owners.isEmpty()) {
        others.add(taken.server() && isDirector(taken.host()) ? taken.byDirector() : taken);
      } else if (view.floating().stream()
          .noneMatch(one -> one.address().equals(Addresses.text(taken.vip())))) {
        // A former master keeps a floating address. Two masters show at the provider.
        owners.forEach(owner -> ofInstances.putIfAbsent(owner, taken));
      }
    }
    claims = Map.copyOf(ofInstances);
    claimsProbedAt = Instant.now();
    var answer = new LinkProbe.Answer(seen.routers(), seen.returning(), others);
    undecided = others.stream().anyMatch(Symptom.AddressTaken::director) ? answer : null;
    if (undecided == null) {
      signs.around(answer);
    }
  }

  /** Whether {@link #judgeClaims} has to be called now. */
  public boolean hasUndecidedClaims() {
    return undecided != null;
  }

  /** Reports the last probe, without the claims of a director that may just have been killed. */
  public void judgeClaims(VrrpSnapshot states) {
    LinkProbe.Answer seen = undecided;
    undecided = null;
    if (seen != null) {
      var lasting = seen.taken().stream().filter(taken -> !mayExpire(taken, states)).toList();
      signs.around(new LinkProbe.Answer(seen.routers(), seen.returning(), lasting));
    }
  }

  private boolean mayExpire(Symptom.AddressTaken taken, VrrpSnapshot states) {
    Set<String> owners = view.instancesOf(taken.vip());
    return taken.director()
        && states.instances().stream()
            .anyMatch(
                i -> owners.contains(i.name()) && FormerMaster.mayHaveAnswered(i, claimsProbedAt));
  }

  private ServerFacts serverFacts(Symptom.Scope scope) {
    return ServerFacts.of(view, scope, localPorts.sourceAddresses(scope.service()));
  }

  private boolean isDirector(@Nullable InetAddress host) {
    var cluster = view.configuration().cluster();
    return host != null && cluster != null && cluster.entryOf(host, null).isPresent();
  }

  /** Handles an event of VRRP: other routers may have our addresses. */
  public void heard(VrrpEvent event) {
    adverts.on(event, System.nanoTime());
  }

  /** Whether {@link #heard(VrrpSnapshot)} has to be called now. */
  public boolean asksVrrp() {
    return adverts.due(System.nanoTime());
  }

  /** Checks by VRRP's counters which adverts are still dropped. */
  public void heard(VrrpSnapshot states) {
    adverts.look(states, System.nanoTime());
  }

  /** Machines that claim an address of a VRRP instance and are no real server; by instance. */
  public Map<String, Symptom.AddressTaken> claims() {
    return claims;
  }

  /** When the probe that found the {@link #claims} ended. */
  public Instant claimsProbedAt() {
    return claimsProbedAt;
  }

  /** Whether a VRRP instance sends its adverts from a virtual MAC address. */
  public boolean usesVirtualMac(String instance) {
    return view.configuration().vrrpInstances().stream()
        .filter(i -> i.name().equals(instance))
        .map(i -> i.link().vmac())
        .anyMatch(vmac -> vmac != null && !vmac.ipvlan() && !vmac.transmitOnBase());
  }

  /** The adverts that VRRP receives and drops at present. */
  public List<DroppedAdvert> droppedAdverts() {
    return adverts.all();
  }

  /** Symptoms of clients that are not served, or will not be. */
  public List<ActiveSymptom> signs() {
    return signs.standing();
  }

  /**
   * The problems of clients, of this machine's settings and of the plane.
   *
   * @param plane null: nothing forwards
   */
  public List<Problem> problems(@Nullable Plane plane) {
    List<Problem> all = new ArrayList<>(clients.problems());
    if (plane != null) {
      NameLookup names = view.names();
      all.addAll(replies.problems(all));
      all.addAll(obstacles.problems());
      all.addAll(tunnels.problems(names::label));
      all.addAll(table.problems(view::hasClients));
      all.addAll(localPorts.problems(names));
      all.addAll(drops.problems(all));
      plane.warnings().forEach(warning -> all.add(problem(warning, names)));
    }
    return all;
  }

  private static Problem problem(PlaneWarning warning, NameLookup names) {
    Diagnosis said = warning.describe(names::label).prefixed("plane: ");
    return switch (warning.kind()) {
      case SETTING_REFUSED ->
          ProblemCode.IPVS_SETTING_REFUSED.of(
              Subject.of(Subject.Kind.SETTING, warning.key()), said);
      case STATE_NOT_STORED ->
          ProblemCode.STATE_NOT_STORED.of(Subject.of(Subject.Kind.FILE, warning.key()), said);
      case FOREIGN_ENTRIES -> ProblemCode.IPVS_FOREIGN_ENTRIES.of(Subject.DIRECTOR, said);
      case NO_TIMESTAMPS -> ProblemCode.SYN_PROXY_NO_TIMESTAMPS.of(Subject.DIRECTOR, said);
    };
  }

  /** What the clients of each service get on this director. */
  public TrafficMeter traffic() {
    return traffic;
  }

  /** The local ports of servers with full NAT. */
  public LocalPortWatch localPorts() {
    return localPorts;
  }
}
