package dev.sluice.director.handover;

import dev.sluice.announce.Announcement;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.announce.AnnounceReports;
import dev.sluice.director.announce.Announcements;
import dev.sluice.director.catalog.ServiceFlow;
import dev.sluice.director.catalog.ServiceSources;
import dev.sluice.director.cluster.Ability;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.cluster.Revisions;
import dev.sluice.director.cluster.ServiceSurvey;
import dev.sluice.director.election.Instances;
import dev.sluice.director.floating.FloatingAddresses;
import dev.sluice.director.readiness.AddressServices;
import dev.sluice.director.readiness.Drains;
import dev.sluice.director.readiness.Readiness;
import dev.sluice.director.site.SiteHealth;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The parts of a director that an order is judged by. */
public record Situation(
    Supplier<Configuration> configuration,
    Instances instances,
    Peers peers,
    Revisions revisions,
    Announcements announcements,
    SiteHealth site,
    Drains drains,
    Readiness readiness,
    ServiceSources sources,
    ServiceFlow services,
    ServiceSurvey survey,
    FloatingAddresses floating) {

  List<Group> groups() {
    return Group.of(instances.all());
  }

  Optional<Peer> peer(InetAddress address) {
    return peers.all().stream().filter(peer -> peer.address().equals(address)).findFirst();
  }

  static boolean isDrained(Peer peer) {
    DirectorSummary its = peer.summary();
    return its != null && its.standing() != null && its.standing().drained();
  }

  /** Whether VRRP is told that this director cannot forward an address of a group. */
  boolean cannotForward(Group group) {
    return group.members().stream().anyMatch(member -> instances.unforwarded(member) != null);
  }

  /** The backup that would take over; null: none is ready. */
  @Nullable Peer successor(Group group) {
    return SuccessorChoice.of(group.routers(), peers.ofElection(), null)
            instanceof SuccessorChoice.Successor(Peer peer, List<Peer> _)
        ? peer
        : null;
  }

  /** The same, if it reports that it can forward. */
  @Nullable Peer ableSuccessor(Group group) {
    Peer next = successor(group);
    return next != null && Ability.of(next.summary(), group.addresses()).forwards() ? next : null;
  }

  /** The services that clients of these addresses come to. */
  Predicate<VirtualServer.Key> servicesOf(Set<InetAddress> addresses) {
    AddressServices finder = readiness.finder();
    return service -> finder.isFor(service, addresses);
  }

  /** What a move does to the connections of some services that the next director may not know. */
  ConnectionFate fate(Predicate<VirtualServer.Key> which) {
    Configuration now = configuration.get();
    return new ConnectionFate(
        survey.connections(which),
        peers.runs(),
        now.global().lvs().syncDaemon() != null,
        now.lvs().settings().contains(new LvsSetting("sloppy_tcp", 1)));
  }

  /** The addresses of the block {@code announce}. */
  Set<InetAddress> announced() {
    AnnounceReports now = announcements.reports();
    return now == null
        ? Set.of()
        : now.addresses().stream().map(Announcement::address).collect(Collectors.toSet());
  }

  /** The packets that had come to these addresses when the counters were read. */
  long announcedPackets() {
    return survey.packets(servicesOf(announced()));
  }

  /** Whether a master offers its addresses. */
  boolean isOffering() {
    return instances.all().stream().anyMatch(Instance::offering);
  }

  /** Whether a server of an announced address is reached by full NAT. */
  boolean usesFullNat() {
    Predicate<VirtualServer.Key> announced = servicesOf(announced());
    return services.inForce().services().stream()
        .filter(service -> announced.test(service.key()))
        .flatMap(service -> service.reals().stream())
        .anyMatch(real -> real.method() == ForwardingMethod.FULLNAT);
  }

  /** Why taking addresses back would break connections; null: it would not. */
  @Nullable String obstacleToReturn() {
    if (!peers.runs()) {
      return null;
    }
    List<Peer> all = peers.all();
    if (all.stream().noneMatch(peer -> peer.taking().stage() == Stage.IN_STEP)
        || all.stream().anyMatch(peer -> peer.taking().stage() == Stage.SNAPSHOT)
        || all.stream().anyMatch(peer -> peer.taking().shortfall() != null)) {
      return "the other director's connections are not all in sync here, and would break:"
          + " 'sluice get peers' says why"
          + SiteMove.FORCE;
    }
    return null;
  }

  /** Whether an instance was elected since a plan was judged, or another backup may win by now. */
  boolean hasUntestedSuccessor(Plan plan) {
    return plan.hasElected(instances.all())
        || (plan.preparation() instanceof Plan.Followers(List<InetAddress> tested, boolean required)
            && required
            && plan.reported().stream().anyMatch(group -> mayGoElsewhere(group, tested)));
  }

  private boolean mayGoElsewhere(Group group, List<InetAddress> tested) {
    return !(SuccessorChoice.forOrder(group.routers(), peers.ofElection(), null, false)
            instanceof SuccessorChoice.Successor(Peer _, List<Peer> possible)
        && possible.stream().map(Peer::address).allMatch(tested::contains));
  }

  /** Has the peers prepare for our return; one that does not tell of itself cannot. */
  Plan.Preparation forReturn(boolean unasked) {
    return unasked || !peers.runs() ? new Plan.Unprepared() : new Plan.Followers(heard(), false);
  }

  /** The peers that tell of themselves. */
  List<InetAddress> heard() {
    return peersThat(_ -> true);
  }

  List<InetAddress> peersThat(Predicate<DirectorSummary> say) {
    return peers.all().stream()
        .filter(peer -> peer.summary() != null && say.test(peer.summary()))
        .map(Peer::address)
        .toList();
  }

  /** The peers that have not confirmed a plan's order about a site. */
  List<InetAddress> unconfirmed(Plan plan) {
    List<InetAddress> all = new ArrayList<>();
    if (plan.drain() instanceof Plan.OfSite(String site)) {
      peers.all().forEach(peer -> all.add(peer.address()));
      all.removeAll(peersThat(peer -> peer.orders().drained(site) != plan.comesBack()));
    }
    return all;
  }

  /** Until when a plan waits for providers to move the floating addresses of its instances. */
  long providersAwaitedUntil(Plan plan) {
    return floating.awaitedUntil(
        plan.reported().stream().flatMap(group -> group.names().stream()).toList());
  }
}
