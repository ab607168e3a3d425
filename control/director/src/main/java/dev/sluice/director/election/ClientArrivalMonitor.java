package dev.sluice.director.election;

import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.catalog.ServiceReconciler;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect.ReadArrivals;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Wording;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.ClientArrivalReport.Misdirected;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Observes at which director the clients of the VRRP addresses arrive, once a second.
 *
 * <p>Clients that arrive at a director without their address are <em>misdirected</em>: a router has
 * not followed the last move. The peers learn of them, so that the master repeats its gratuitous
 * ARP, and a drain waits for their end. They never move a VIP. Clients that arrive at a master give
 * it seniority.
 *
 * <p>A drain also waits for NAT servers that still route their replies through this director.
 */
public final class ClientArrivalMonitor {
  /** How long no client must have arrived for a move to be finished. */
  private static final long QUIET_NANOS = 2 * ClockReading.SECOND;

  /** Packets are still on their way after a move, and a reading covers the second before it. */
  private static final long GRACE_NANOS = 2 * ClockReading.SECOND;

  /** Some cloud networks follow gratuitous ARP several seconds late. */
  private static final long LASTING_NANOS = 10 * ClockReading.SECOND;

  /** How long an address is still reported after its last client. */
  private static final long REPORT_NANOS = 5 * ClockReading.SECOND;

  /** After this time without a client, the next one begins a new fault. */
  private static final long EPISODE_NANOS = 60 * ClockReading.SECOND;

  /**
   * How many advert intervals after its first client a master has seniority. A newcomer can attract
   * clients just as it meets the real master, and has yielded by then.
   */
  private static final int SENIORITY_INTERVALS = 3;

  private static final int MAX_NAMED_SERVERS = 3;

  private final Supplier<Configuration> configuration;
  private final VipOwnershipTable addresses;
  private final ServiceReconciler services;
  private final PeerTracker peers;
  private final VrrpController instances;
  private final EffectOutbox out;

  private ReadArrivals lastRead = ReadArrivals.NONE;
  private final Map<InetAddress, Watch> watches = new LinkedHashMap<>();
  private Set<InetAddress> servedHere = Set.of();
  private boolean wasDrained;

  /**
   * The replies of all NAT servers, with the latest servers as their sender; null if not watched.
   */
  private @Nullable Watch replies;

  private long seenServicesVersion = -1;
  private long seenRoleChanges = -1;
  private boolean due;
  private long readAtNanos;

  /** When each own address had its first client in the current term as master. */
  private final Map<InetAddress, Long> firstServedNanos = new LinkedHashMap<>();

  private List<Misdirected> misdirected = List.of();

  /**
   * What each peer has reported for the addresses of this master. The report of a peer that goes
   * down stays until the sender's frames arrive here, because that is when its clients fail.
   */
  private final Map<InetAddress, PeerClients> atPeers = new LinkedHashMap<>();

  private record PeerClients(String label, boolean connected, List<Misdirected> misdirected) {}

  /** What is known about the clients of one address that another director should serve. */
  private static final class Watch {
    /** The last time at which this director was entitled to the clients. */
    long entitledNanos;

    /** The last time at which a client arrived, or may have. */
    long busyNanos;

    String sender = "";
    String doubt = "";
    long firstMisdirectedNanos = ClockReading.NEVER;
    long lastMisdirectedNanos;

    /** The recent time between misdirected clients. Silence proves less where they are rare. */
    long gapNanos;

    Watch(long now) {
      entitledNanos = now;
      busyNanos = now;
    }

    void onClient(String mac, long now) {
      sender = mac;
      busyNanos = now;
      if (now - entitledNanos > GRACE_NANOS) {
        boolean goesOn = isWithin(EPISODE_NANOS, now);
        firstMisdirectedNanos = goesOn ? firstMisdirectedNanos : now;
        gapNanos = goesOn ? Math.max(now - lastMisdirectedNanos, gapNanos / 2) : 0;
        lastMisdirectedNanos = now;
      }
    }

    /** Returns the given time, or a longer one if the clients have been coming seldom. */
    long stretch(long nanos) {
      return Math.max(nanos, gapNanos < QUIET_NANOS ? 0 : Math.min(2 * gapNanos, EPISODE_NANOS));
    }

    boolean isQuiet(long now) {
      // The ticks come a little late, by different amounts.
      return now - busyNanos >= stretch(QUIET_NANOS) - ClockReading.SECOND / 100;
    }

    boolean isWithin(long nanos, long now) {
      return firstMisdirectedNanos != ClockReading.NEVER && now - lastMisdirectedNanos < nanos;
    }
  }

  /** Creates a monitor that watches nothing until VRRP has reported its instances. */
  public ClientArrivalMonitor(
      Supplier<Configuration> configuration,
      VipOwnershipTable addresses,
      ServiceReconciler services,
      PeerTracker peers,
      VrrpController instances,
      EffectOutbox out) {
    this.configuration = configuration;
    this.addresses = addresses;
    this.services = services;
    this.peers = peers;
    this.instances = instances;
    this.out = out;
  }

  /** Makes the next reading due. Called once a second. */
  public void tick() {
    due = true;
  }

  /** Requests a reading if one is due, if an address has moved, or if a drain has begun. */
  public void reconcile() {
    boolean drained = isDrained();
    if (!due && seenRoleChanges == addresses.roleChanges() && wasDrained == drained) {
      return;
    }
    wasDrained = drained;
    due = false;
    seenRoleChanges = addresses.roleChanges();
    updatePeerReports();
    ReadArrivals next = nextRead();
    if (!next.equals(ReadArrivals.NONE) || !lastRead.equals(ReadArrivals.NONE)) {
      lastRead = next;
      out.add(next);
    }
  }

  private boolean isDrained() {
    return instances.all().stream().anyMatch(i -> i.standbySince() != null)
        && instances.all().stream().noneMatch(i -> i.state() == VrrpState.MASTER);
  }

  private void updatePeerReports() {
    atPeers.keySet().retainAll(peers.electionPeers().stream().map(Peer::address).toList());
    for (Peer peer : peers.electionPeers()) {
      DirectorSummary summary = peer.summary();
      PeerClients known = atPeers.get(peer.address());
      List<Misdirected> reported =
          summary != null
              ? summary.arrivals().misdirected()
              : known == null ? List.of() : known.misdirected;
      atPeers.put(
          peer.address(),
          new PeerClients(
              peer.label(),
              summary != null,
              reported.stream().filter(one -> addresses.isMasterOf(one.address())).toList()));
    }
  }

  /** Returns the addresses of this master whose clients go, or last went, to a peer. */
  Set<InetAddress> misdirectedToPeers() {
    return atPeers.values().stream()
        .flatMap(peer -> peer.misdirected.stream())
        .map(Misdirected::address)
        .collect(Collectors.toSet());
  }

  private ReadArrivals nextRead() {
    boolean needsClients = !instances.seniority().hasServed() && !peers.electionPeers().isEmpty();
    Map<InetAddress, String> absent = new LinkedHashMap<>();
    Set<InetAddress> own = new HashSet<>();
    for (VrrpInstance instance : configuration.get().vrrpInstances()) {
      Stream.concat(
              instance.held().addresses().stream(), instance.held().excludedAddresses().stream())
          .filter(line -> !line.address().isLinkLocalAddress() && !instances.all().isEmpty())
          .filter(line -> !addresses.owners().announced().contains(line.address()))
          .forEach(line -> {
            if (!addresses.isMasterOf(line.address())) {
              // A switch may flood the frames for a virtual MAC, but they are not for its parent.
              absent.put(line.address(), instance.interfaceOf(line));
            } else if (needsClients) {
              own.add(line.address());
            }
          });
    }
    atPeers.values().stream()
        .filter(peer -> !peer.connected)
        .forEach(peer -> peer.misdirected.forEach(one -> own.add(one.address())));
    if (absent.isEmpty() && own.isEmpty()) {
      return ReadArrivals.NONE;
    }
    if (seenServicesVersion != services.version()) {
      seenServicesVersion = services.version();
      servedHere = addresses.vipsOfLocalServers(services.activeTable());
    }
    Set<InetAddress> directors = new HashSet<>();
    peers.electionPeers().forEach(peer -> directors.add(peer.address()));
    instances.all().stream()
        .filter(instance -> instance.state() != VrrpState.MASTER)
        .flatMap(instance -> Stream.ofNullable(instance.master()))
        .forEach(directors::add);
    Set<InetAddress> replying = wasDrained ? natServersOf(absent.keySet()) : Set.of();
    return new ReadArrivals(absent, own, servedHere, directors, replying);
  }

  private Set<InetAddress> natServersOf(Set<InetAddress> vips) {
    return services.activeTable().services().stream()
        .filter(service -> service.key().mark() != 0 || vips.contains(service.key().address()))
        .flatMap(service -> service.reals().stream())
        .filter(real -> real.method() == ForwardingMethod.NAT)
        .map(real -> real.key().address())
        .filter(server -> !vips.contains(server))
        .collect(Collectors.toSet());
  }

  /** Handles the result of a reading. */
  public void on(DirectorInput.Arrivals seen, ClockReading time) {
    long now = time.nanos();
    readAtNanos = now;
    watches.keySet().retainAll(lastRead.absent().keySet());
    List<Misdirected> found = new ArrayList<>();
    for (InetAddress address : lastRead.absent().keySet()) {
      Watch watch = watches.computeIfAbsent(address, _ -> new Watch(now));
      // A former master keeps a floating address until the provider has moved it.
      watch.entitledNanos = addresses.isOwned(address) ? now : watch.entitledNanos;
      watch.doubt = seen.unknown().getOrDefault(address, "");
      watch.busyNanos = watch.doubt.isEmpty() ? watch.busyNanos : now;
      String sender = seen.senders().get(address);
      if (sender != null) {
        watch.onClient(sender, now);
      }
      if (watch.isWithin(watch.stretch(REPORT_NANOS), now)
          && found.size() < ClientArrivalReport.MAX_ADDRESSES) {
        boolean lasting = watch.lastMisdirectedNanos - watch.firstMisdirectedNanos >= LASTING_NANOS;
        found.add(new Misdirected(address, watch.sender, lasting));
      }
    }
    misdirected = found;
    updateReplies(seen, now);
    atPeers.replaceAll((_, peer) ->
        peer.connected
            ? peer
            : new PeerClients(
                peer.label,
                false,
                peer.misdirected.stream().filter(one -> !hasFollowed(one, seen)).toList()));
    updateSeniority(seen.senders().keySet(), now);
  }

  private void updateReplies(DirectorInput.Arrivals seen, long now) {
    Set<InetAddress> servers = lastRead.natServers();
    Watch watch = servers.isEmpty() ? null : replies == null ? new Watch(now) : replies;
    replies = watch;
    if (watch != null) {
      watch.doubt =
          servers.stream()
              .flatMap(server -> Stream.ofNullable(seen.unknown().get(server)))
              .findFirst()
              .orElse("");
      watch.busyNanos = watch.doubt.isEmpty() ? watch.busyNanos : now;
      List<String> replying =
          seen.senders().keySet().stream()
              .filter(servers::contains)
              .map(Addresses::text)
              .sorted()
              .toList();
      if (!replying.isEmpty()) {
        watch.onClient(Wording.abbreviate(replying, MAX_NAMED_SERVERS, name -> name), now);
      }
    }
  }

  private static boolean hasFollowed(Misdirected one, DirectorInput.Arrivals seen) {
    String sender = seen.senders().get(one.address());
    return sender != null && (sender.isEmpty() || sender.equals(one.sender()));
  }

  private void updateSeniority(Set<InetAddress> withClients, long now) {
    withClients.forEach(address -> firstServedNanos.putIfAbsent(address, now));
    firstServedNanos.keySet().retainAll(lastRead.own());
    long interval =
        instances.all().stream().mapToLong(i -> i.advertInterval().toNanos()).max().orElse(0);
    if (firstServedNanos.values().stream()
        .anyMatch(first -> now - first >= SENIORITY_INTERVALS * interval)) {
      instances.seniority().onServed();
    }
  }

  /** Returns what the peers are told. */
  public ClientArrivalReport report() {
    return new ClientArrivalReport(instances.seniority().hasServed(), misdirected);
  }

  /** Returns whether the clients have left this director, as a response to a waiting operator. */
  public ServerWaitAnswer buildWaitResponse() {
    List<String> waitingFor = new ArrayList<>();
    instances.all().stream()
        .filter(instance -> instance.state() == VrrpState.MASTER)
        .map(Instance::name)
        .forEach(name -> waitingFor.add("this director is MASTER of " + name + " again"));
    boolean futile = !waitingFor.isEmpty();
    for (InetAddress address : lastRead.absent().keySet()) {
      Watch watch = watches.getOrDefault(address, new Watch(readAtNanos));
      if (!watch.isQuiet(readAtNanos)) {
        waitingFor.add(describeWait(Addresses.text(address), watch));
      }
    }
    if (replies != null && !replies.isQuiet(readAtNanos)) {
      waitingFor.add(describeReplies(replies));
    }
    return new ServerWaitAnswer(
        waitingFor.isEmpty(), futile, 0, 0, waitingFor.stream().distinct().toList(), List.of());
  }

  private static String describeWait(String address, Watch watch) {
    if (!watch.doubt.isEmpty()) {
      return "clients of " + address + " may still arrive here: " + watch.doubt;
    }
    return watch.lastMisdirectedNanos == watch.busyNanos
        ? "clients of " + address + " still arrive here, from the MAC address " + watch.sender
        : "clients may still be on their way here";
  }

  private static String describeReplies(Watch watch) {
    if (!watch.doubt.isEmpty()) {
      return "replies of NAT servers may still arrive here: " + watch.doubt;
    }
    return watch.lastMisdirectedNanos == watch.busyNanos
        ? "NAT servers still send their replies to this director (%s): their gateway must be an address that moves with the VIP, without a static or stale ARP entry"
            .formatted(watch.sender)
        : "clients may still be on their way here";
  }

  /** Returns a problem for each address whose clients keep arriving here, or at a peer. */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>();
    misdirected.stream()
        .filter(Misdirected::lasting)
        .forEach(one -> all.add(problem(one, "keep arriving at this director")));
    for (PeerClients peer : atPeers.values()) {
      String arrival =
          peer.connected
              ? "keep arriving at " + peer.label
              : "may still go to the unreachable " + peer.label;
      peer.misdirected.stream()
          .filter(Misdirected::lasting)
          .forEach(one -> all.add(problem(one, arrival)));
    }
    return all;
  }

  private static Problem problem(Misdirected one, String arrival) {
    return ProblemCode.CLIENTS_MISDIRECTED.of(
        Subject.address(one.address()),
        ("clients of %s %s, which does not have that address. Their frames come"
                + " from the MAC address %s, which probably ignores gratuitous ARP, or has a static"
                + " ARP entry or a route to that director")
            .formatted(Addresses.text(one.address()), arrival, one.sender()));
  }
}
