package dev.sluice.director.election;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.NatGateways;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.catalog.ServiceReconciler;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.cluster.VrrpInstanceSummarizer;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes a VRRP master repeat its gratuitous ARP (GARP) when a peer director reconnects, or when a
 * peer stops being a second master.
 *
 * <p>If this director was cut off from the network when it became master, nobody received its
 * GARPs. The gateways on the segment then keep sending the clients' packets to the backup. A backup
 * forwards such packets, so the gateways see no failure and keep their stale ARP entries. With NAT,
 * however, the servers' replies arrive at the master, which can translate them only if it knows the
 * connection. The same happens when a second master, whose adverts were lost, leaves. A new GARP
 * corrects the ARP entries.
 *
 * <p>A router may also miss a GARP. The master therefore repeats it, at growing intervals, while a
 * peer reports clients of its addresses. With IPVS, where a backup drops such clients, it also does
 * so for a minute after each move.
 *
 * <p>A director that has lost the clients' network is a second master that no peer hears. It can
 * take the gateway address of NAT servers in their ARP tables. So a cluster's master repeats the
 * GARP for that address while a service has clients, and serves none. It leaves the VIP out: this
 * master may be the broken one, and must not take the clients back from its peer.
 *
 * <p>Each connected peer publishes a <em>summary</em> of its state, in which a {@link Router} is
 * one of its VRRP instances. {@link #reconcile} compares these instances with those of its previous
 * call. The director calls it on the core thread.
 */
public final class GarpRefresher {
  private static final long MAX_REPEAT_NANOS = 10 * ClockReading.SECOND;
  private static final long AFTER_MOVE_NANOS = 60 * ClockReading.SECOND;

  private final Supplier<Configuration> configuration;
  private final VipOwnershipTable addresses;
  private final ServiceReconciler services;
  private final PlaneLoader loader;
  private final ClientArrivalMonitor arrivals;
  private final PeerTracker peers;
  private final VrrpController instances;
  private final EffectOutbox out;
  private Map<InetAddress, List<Router>> routersByPeer = new HashMap<>();

  /**
   * When the GARPs for a reconnected peer are due, or {@link ClockReading#NEVER} if none are
   * pending.
   */
  private long sendAtNanos = ClockReading.NEVER;

  /** The instances that have followed another master, and have not taken over since. */
  private final Set<String> following = new HashSet<>();

  private final Map<String, Long> movedHereNanos = new HashMap<>();
  private final Map<String, Repeat> repeats = new HashMap<>();
  private final Map<InetAddress, Repeat> gatewayRepeats = new HashMap<>();
  private boolean ticked;
  private Set<VirtualServer.Key> unserved = Set.of();

  /** The services that have served no client since they last left all of them unserved. */
  private final Set<VirtualServer.Key> doubted = new HashSet<>();

  /** The next repetition of a GARP, and the interval that follows it. */
  private record Repeat(long dueNanos, long intervalNanos) {}

  public GarpRefresher(
      Supplier<Configuration> configuration,
      VipOwnershipTable addresses,
      ServiceReconciler services,
      PlaneLoader loader,
      ClientArrivalMonitor arrivals,
      PeerTracker peers,
      VrrpController instances,
      EffectOutbox out) {
    this.configuration = configuration;
    this.addresses = addresses;
    this.services = services;
    this.loader = loader;
    this.arrivals = arrivals;
    this.peers = peers;
    this.instances = instances;
    this.out = out;
  }

  /**
   * Detects peers that have reconnected or are no longer MASTER, and requests GARPs for the
   * affected local masters. A peer has reconnected if it has a summary now and had none before.
   */
  public void reconcile(ClockReading now) {
    onPeerChanges(now);
    if (ticked) {
      ticked = false;
      repeat(now.nanos());
    }
  }

  public void on(DirectorInput.Clients clients) {
    boolean applies = !peers.electionPeers().isEmpty() && configuration.get().cluster() != null;
    // A master that has just lost the clients' network also leaves its last clients unserved, once.
    unserved = new HashSet<>(applies ? clients.unserved() : Set.of());
    unserved.retainAll(doubted);
    doubted.removeAll(clients.served());
    doubted.addAll(clients.unserved());
    if (doubted.size() > services.activeTable().services().size()) {
      doubted.retainAll(clients.unserved()); // reloads have removed some
    }
    ticked |= !unserved.isEmpty();
  }

  /** Makes the repetitions due. Called once a second. */
  public void tick() {
    ticked = true;
  }

  private void repeat(long now) {
    Set<InetAddress> misdirected = arrivals.misdirectedToPeers();
    recordMoves(now);
    List<String> names =
        soleMasters()
            .filter(instance ->
                movedHereNanos.containsKey(instance.name())
                    || instance.addresses().stream().anyMatch(misdirected::contains)
                    || instance.excluded().stream().anyMatch(misdirected::contains))
            .map(VrrpStatus.Instance::name)
            .toList();
    var effect =
        new DirectorEffect.SendGratuitousArp(
            takeDue(repeats, names, now), takeDue(gatewayRepeats, unservedGateways(), now));
    if (!effect.instances().isEmpty() || !effect.gateways().isEmpty()) {
      out.add(effect);
    }
  }

  /** Returns the keys whose repetition is due, and schedules their next one. */
  private static <K> List<K> takeDue(Map<K, Repeat> schedule, List<K> keys, long now) {
    schedule.keySet().retainAll(keys);
    List<K> due = new ArrayList<>();
    for (K key : keys) {
      Repeat repeat = schedule.getOrDefault(key, new Repeat(now, ClockReading.SECOND));
      // The ticks come a little late, by different amounts.
      if (now + ClockReading.SECOND / 2 >= repeat.dueNanos) {
        due.add(key);
        long interval = repeat.intervalNanos;
        schedule.put(key, new Repeat(now + interval, Math.min(2 * interval, MAX_REPEAT_NANOS)));
      }
    }
    return due;
  }

  /** Returns the gateway addresses of the NAT servers whose services serve no client. */
  private List<InetAddress> unservedGateways() {
    if (unserved.isEmpty()) {
      return List.of();
    }
    Set<String> masters = soleMasters().map(VrrpStatus.Instance::name).collect(Collectors.toSet());
    Set<String> tracking =
        configuration.get().vrrpInstances().stream()
            .filter(i -> i.election().trackQuorum() && masters.contains(i.name()))
            .map(VrrpInstance::name)
            .collect(Collectors.toSet());
    return services.activeTable().services().stream()
        .filter(service -> unserved.contains(service.key()))
        .flatMap(service -> gatewaysOf(service, tracking))
        .filter(gateway -> masters.contains(gateway.instance()))
        .map(NatGateways.Gateway::address)
        .distinct()
        .toList();
  }

  private Stream<NatGateways.Gateway> gatewaysOf(ServiceTable.Service service, Set<String> owners) {
    NatGateways gateways = addresses.natGateways();
    Set<InetAddress> vips = addresses.addressesOf(service.key());
    return vips.stream()
        .flatMap(vip -> Stream.ofNullable(gateways.instanceOf(vip)))
        .filter(owners::contains)
        .flatMap(owner ->
            service.reals().stream()
                .filter(real -> real.method() == ForwardingMethod.NAT)
                .flatMap(real -> Stream.ofNullable(gateways.find(owner, real.key().address()))))
        .filter(gateway -> !vips.contains(gateway.address()))
        .filter(gateway -> !addresses.serviceAddresses().contains(gateway.address()));
  }

  /** A master that has never followed another one may be a newcomer behind a slow switch port. */
  private void recordMoves(long now) {
    movedHereNanos.values().removeIf(movedAt -> now - movedAt > AFTER_MOVE_NANOS);
    // behindFirewall() is true if IPVS forwards.
    for (VrrpStatus.Instance instance :
        loader.behindFirewall() ? instances.all() : List.<VrrpStatus.Instance>of()) {
      if (instance.state() != VrrpState.MASTER && instance.master() != null) {
        following.add(instance.name());
      } else if (instance.state() == VrrpState.MASTER && following.remove(instance.name())) {
        movedHereNanos.put(instance.name(), now);
      }
    }
  }

  /** Skips instances that have a second master. VRRP itself makes the winner send GARPs. */
  private Stream<VrrpStatus.Instance> soleMasters() {
    List<Router> otherMasters = masters(routersByPeer);
    return instances.all().stream()
        .filter(instance -> instance.state() == VrrpState.MASTER && !instance.resigning())
        .filter(instance ->
            otherMasters.isEmpty()
                || otherMasters.stream()
                    .noneMatch(VrrpInstanceSummarizer.of(instance)::isSameVirtualRouter));
  }

  private void onPeerChanges(ClockReading now) {
    Map<InetAddress, List<Router>> before = routersByPeer;
    routersByPeer = new HashMap<>();
    for (Peer peer : peers.electionPeers()) {
      if (peer.summary() != null) {
        routersByPeer.put(peer.address(), peer.summary().routers());
      }
    }
    if (routersByPeer.equals(before) && now.nanos() < sendAtNanos) {
      return;
    }
    if (!before.keySet().containsAll(routersByPeer.keySet())) {
      sendAtNanos = Math.min(sendAtNanos, now.nanos() + garpDelayNanos());
    }
    boolean peerReturned = now.nanos() >= sendAtNanos;
    if (peerReturned) {
      sendAtNanos = ClockReading.NEVER;
    }
    // Ignore peers that have disconnected, because they may still be MASTER.
    before.keySet().retainAll(routersByPeer.keySet());
    List<Router> formerMasters = masters(before);
    List<String> names =
        soleMasters()
            .filter(instance ->
                peerReturned
                    || formerMasters.stream()
                        .anyMatch(VrrpInstanceSummarizer.of(instance)::isSameVirtualRouter))
            .map(VrrpStatus.Instance::name)
            .toList();
    if (!names.isEmpty()) {
      out.add(new DirectorEffect.SendGratuitousArp(names, List.of()));
    }
  }

  /**
   * Returns how long to delay the GARP: one advert interval if some peer is still disconnected, and
   * otherwise zero. That peer may be a second master. A GARP would draw its clients here, where
   * their connections are unknown and would be reset. If the peer is a master, its advert arrives
   * within the interval, and VRRP decides which of the two stays.
   */
  private long garpDelayNanos() {
    return routersByPeer.size() == peers.electionPeers().size()
        ? 0
        : instances.all().stream().mapToLong(i -> i.advertInterval().toNanos()).max().orElse(0);
  }

  private static List<Router> masters(Map<InetAddress, List<Router>> byPeer) {
    return byPeer.values().stream()
        .flatMap(List::stream)
        .filter(router -> router.state() == DirectorSummary.State.MASTER)
        .toList();
  }
}
