package dev.sluice.director.election;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.catalog.ServiceFlow;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.port.Moment;
import dev.sluice.director.readiness.AddressServices;
import dev.sluice.director.readiness.Readiness;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.PeerReport.Quorums;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code track_quorum}: finds the services whose quorum is lost here while a peer has it.
 *
 * <pre>
 * it lacks here, and a peer may have it .. the instance does not preempt
 * the same, lost for a round of checks ... confirmed: a master tries to give way
 * confirmed, and the peers lose it, too .. it still does not preempt, so nothing moves back
 * confirmed, and back here for the hold .. it preempts again
 * </pre>
 *
 * The round of checks gives the peers the time to see the same failure. A director that gives way
 * is barred until it has recovered, and its successor lacks nothing that it has: so the address
 * cannot go back and forth.
 */
public final class QuorumTracking {
  /** How long a quorum has to be back before its director preempts. */
  public static final long HOLD_NANOS = 20 * Moment.SECOND;

  private final ServiceCatalog catalog;
  private final ServiceFlow services;
  private final AddressTable addresses;
  private final Readiness readiness;
  private final Peers peers;

  private Set<InetAddress> tracked = Set.of();
  private long version = -1;
  private boolean due;
  private Map<VirtualServer.Key, QuorumGap> gaps = Map.of();
  private Map<InetAddress, Quorums> heard = Map.of();
  private final Map<VirtualServer.Key, Concern> concerns = new LinkedHashMap<>();

  private Map<InetAddress, String> bars = Map.of();

  /** The addresses with a confirmed loss, by the peers that have the quorum. */
  private Map<InetAddress, Set<InetAddress>> advantages = Map.of();

  private @Nullable Quorums told;

  /** A tracked service that lacks its quorum here, or has lately. */
  private static final class Concern {
    /** Since when each peer has had the quorum that is lost here. */
    final Map<InetAddress, Long> peersSince = new HashMap<>();

    /** The peers whose last word was that they lack it, too. Any other may be better off. */
    final Set<InetAddress> lacking = new HashSet<>();

    boolean confirmed;
    long backSince = Moment.NEVER;
  }

  /** Connects the parts. */
  public QuorumTracking(
      ServiceCatalog catalog,
      ServiceFlow services,
      AddressTable addresses,
      Readiness readiness,
      Peers peers) {
    this.catalog = catalog;
    this.services = services;
    this.addresses = addresses;
    this.readiness = readiness;
    this.peers = peers;
  }

  /** Takes the running configuration. The address owner has to be MASTER (RFC 9568 6.4.1). */
  public void configure(Configuration configuration) {
    tracked = new LinkedHashSet<>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      if (instance.election().trackQuorum() && instance.election().priority() != 255) {
        Stream.of(instance.held().addresses(), instance.held().excludedAddresses())
            .flatMap(List::stream)
            .forEach(address -> tracked.add(address.address()));
      }
    }
    due = true;
  }

  /** Once a second. */
  public void tick() {
    due = true;
  }

  /** Follows the pools and the peers. */
  public void reconcile(Moment now) {
    Map<InetAddress, Quorums> reports = reports();
    if (!peers.runs()
        || (tracked.isEmpty()
            && (reports.isEmpty() || reports.values().stream().noneMatch(Quorums::tracks)))) {
      version = -1;
      concerns.clear();
      bars = Map.of();
      advantages = Map.of();
      told = null;
      return;
    }
    if (version != services.version()) {
      version = services.version();
      Map<VirtualServer.Key, QuorumGap> found = QuorumGap.of(catalog, addresses);
      due |= !found.equals(gaps);
      gaps = found;
    }
    if (due || told == null || !reports.equals(heard)) {
      due = false;
      heard = reports;
      update(now.nanos());
    }
  }

  private Map<InetAddress, Quorums> reports() {
    Map<InetAddress, Quorums> all = new LinkedHashMap<>();
    for (Peer peer : peers.all()) {
      Optional.ofNullable(reportOf(peer)).ifPresent(quorums -> all.put(peer.address(), quorums));
    }
    return all;
  }

  /** What a peer says of its quorums; null: nothing. */
  public static @Nullable Quorums reportOf(Peer peer) {
    PeerReport report = peer.summary() == null ? null : peer.summary().report();
    return report == null ? null : report.quorums();
  }

  private void update(long now) {
    gaps.keySet().forEach(service -> concerns.computeIfAbsent(service, _ -> new Concern()));
    Map<InetAddress, String> nextBars = new HashMap<>();
    Map<InetAddress, Set<InetAddress>> better = new HashMap<>();
    for (var all = concerns.entrySet().iterator(); all.hasNext(); ) {
      Map.Entry<VirtualServer.Key, Concern> entry = all.next();
      VirtualServer.Key service = entry.getKey();
      Concern concern = entry.getValue();
      QuorumGap gap = gaps.get(service);
      List<InetAddress> its = isTrackable(service) ? addressesOf(service) : List.of();
      if (its.isEmpty() || (gap == null && !isHeld(concern, now))) {
        all.remove();
        continue;
      }
      if (gap != null) {
        for (InetAddress peer : confirm(service, gap, concern, now)) {
          better.computeIfAbsent(peer, _ -> new HashSet<>()).addAll(its);
        }
      }
      if (concern.confirmed || !isShared(concern)) {
        its.forEach(address -> nextBars.putIfAbsent(address, reason(service, gap)));
      }
    }
    bars = Map.copyOf(nextBars);
    advantages = better;
    Set<String> lacking = gaps.keySet().stream().map(Object::toString).collect(Collectors.toSet());
    var next = new Quorums(!tracked.isEmpty(), lacking, bars.keySet());
    told = next.equals(told) ? told : next;
  }

  /**
   * With {@code ha_suspend} a backup checks nothing, so it could never see the quorum come back.
   */
  private boolean isTrackable(VirtualServer.Key service) {
    ServicePool pool = catalog.poolOf(service);
    return pool != null && !pool.config().pool().haSuspend();
  }

  private List<InetAddress> addressesOf(VirtualServer.Key service) {
    if (service.mark() == 0) {
      return tracked.contains(service.address()) ? List.of(service.address()) : List.of();
    }
    AddressServices finder = readiness.finder();
    return tracked.stream().filter(address -> finder.isFor(service, address)).toList();
  }

  private boolean isShared(Concern concern) {
    return !concern.lacking.isEmpty()
        && peers.ofElection().stream().map(Peer::address).allMatch(concern.lacking::contains);
  }

  private static boolean isHeld(Concern concern, long now) {
    concern.peersSince.clear();
    concern.backSince = Math.min(concern.backSince, now);
    return concern.confirmed && now - concern.backSince < HOLD_NANOS;
  }

  /**
   * Returns the peers that have the quorum, once one has had it for a round of checks while it was
   * lost here.
   */
  private List<InetAddress> confirm(
      VirtualServer.Key service, QuorumGap gap, Concern concern, long now) {
    String name = service.toString();
    List<InetAddress> having = new ArrayList<>();
    heard.forEach((peer, its) -> {
      if (!its.lacking().contains(name)) {
        having.add(peer);
      }
    });
    concern.backSince = Moment.NEVER;
    // A master that dies must not slow the takeover of a backup that only shared its failure.
    concern.lacking.addAll(heard.keySet());
    having.forEach(concern.lacking::remove);
    if (!gap.lost()) {
      having.clear();
    }
    concern.peersSince.keySet().retainAll(having);
    having.forEach(peer -> concern.peersSince.putIfAbsent(peer, now));
    boolean ours =
        concern.peersSince.values().stream().anyMatch(since -> now - since >= gap.roundNanos());
    concern.confirmed |= ours;
    return ours ? having : List.of();
  }

  private String reason(VirtualServer.Key service, @Nullable QuorumGap gap) {
    String state =
        gap == null
            ? " has had its quorum back for less than " + HOLD_NANOS / Moment.SECOND + " s"
            : gap.lost()
                ? " has lost its quorum here"
                : " has its quorum here only with servers that await their first check";
    return "track_quorum: " + catalog.names().label(service) + state;
  }

  /** The addresses for which this director must not preempt, each with the reason. */
  Map<InetAddress, String> bars() {
    return bars;
  }

  /** Whether a peer has a quorum whose loss is confirmed here. */
  public boolean isOutdone() {
    return !advantages.isEmpty();
  }

  /** The same of one peer and some addresses. It may lack something else. */
  public boolean isOutdone(InetAddress peer, Set<InetAddress> some) {
    return !Collections.disjoint(advantages.getOrDefault(peer, Set.of()), some);
  }

  /** The quorum of an address that only a peer has, in words; null: there is none. */
  @Nullable String shortfall(InetAddress address) {
    return advantages.values().stream().anyMatch(its -> its.contains(address))
        ? bars.get(address)
        : null;
  }

  /** What the peers hear; null: nobody needs it. */
  public @Nullable Quorums told() {
    return told;
  }
}
