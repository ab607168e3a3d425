package dev.sluice.director.announce;

import dev.sluice.announce.AnnounceEvent;
import dev.sluice.announce.AnnouncedAddress;
import dev.sluice.announce.Announcement;
import dev.sluice.announce.Condition;
import dev.sluice.announce.RouteClass;
import dev.sluice.announce.router.RouterView;
import dev.sluice.config.model.address.Announce;
import dev.sluice.director.cluster.Contest;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
import dev.sluice.director.readiness.Drains;
import dev.sluice.director.readiness.Held;
import dev.sluice.director.readiness.Hold;
import dev.sluice.director.readiness.Purpose;
import dev.sluice.director.readiness.Readiness;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The block {@code announce}: gives each address the class that its holds allow. */
public final class Announcements {
  /**
   * The peers prepare this long before an address gets its class: they send the connections that
   * {@code maglev} made needless to share, and older planes stop resetting unknown ones.
   */
  private static final long JOINING_NANOS = 2 * Moment.SECOND;

  /**
   * Routers use a route the moment that their session is back, before we hear of it. Our checks and
   * connections are out of date then.
   */
  private static final Condition CUT_OFF =
      new Condition(
          "contact",
          Condition.Effect.WEAKENS,
          "this director reaches no router and no peer",
          "repair its network connection");

  /** Serves the clients if the peers are dead, and leaves them alone if only sync is broken. */
  private static final Condition LAST_RESORT =
      new Condition(
          "connections",
          Condition.Effect.WEAKENS,
          "no peer answers; waiting for their connections, at most for sync_wait",
          "'sluice get peers' says why");

  private final Readiness readiness;
  private final Drains drains;
  private final Peers peers;
  private final Outbox out;
  private final Map<InetAddress, AnnouncedAddress> addresses = new LinkedHashMap<>();
  private @Nullable Announce settings;
  private Map<InetAddress, RouteClass> leftBehind = Map.of();
  private Map<InetAddress, String> refusals = Map.of();
  private RouterView router = RouterView.NOT_ASKED;
  private List<Announcement> all = List.of();
  private Set<InetAddress> offered = Set.of();
  private Readiness.@Nullable Basis basis;
  private Map<InetAddress, List<Held>> holds = Map.of();
  private Map<InetAddress, Condition> unfit = Map.of();

  /** The addresses that no peer announced when all were last in sync, or is known to have since. */
  private Set<InetAddress> unserved = Set.of();

  private boolean apart;
  private boolean cutOff;
  private long dueAt = Moment.NEVER;
  private long joiningUntil = Moment.NEVER;

  /** Nothing is announced yet. */
  public Announcements(Readiness readiness, Drains drains, Peers peers, Outbox out) {
    this.readiness = readiness;
    this.drains = drains;
    this.peers = peers;
    this.out = out;
    out.assume(new Effect.AnnounceRoutes(null, Map.of()));
  }

  /**
   * Takes the block; null: nothing is announced any more.
   *
   * @param found what a killed daemon has left, which stays announced unless a hold ends it
   */
  public void configure(@Nullable Announce next, Map<InetAddress, RouteClass> found) {
    settings = next;
    leftBehind = addresses.isEmpty() ? found : Map.of();
    basis = null;
    dueAt = 0;
  }

  /** Takes what the kernel refuses. */
  public void on(Input.RoutesAnnounced result) {
    refusals = result.refusals();
    dueAt = 0;
  }

  /** Takes what the routing daemon has said. */
  public void on(RouterView view) {
    router = view;
    offered = Set.copyOf(AnnounceReports.offered(all, router));
  }

  /** Keeps these addresses from getting their own class. */
  public void holdBack(Map<InetAddress, Condition> conditions) {
    if (!conditions.equals(unfit)) {
      unfit = conditions;
      dueAt = 0;
    }
  }

  /** The addresses that do not have their own class yet, and that no operator keeps from it. */
  public List<InetAddress> pending() {
    List<InetAddress> pending = new ArrayList<>();
    for (Announcement one : all) {
      if ((one.announced() == null || !one.announced().wantsClients()) && drains.reason() == null) {
        pending.add(one.address());
      }
    }
    return pending;
  }

  /** Whether an address has a route, of whatever class. */
  public boolean hasRoute(InetAddress address) {
    return all.stream().anyMatch(a -> a.address().equals(address) && a.announced() != null);
  }

  /** Judges all addresses, if something has changed. */
  public void reconcile(Moment now) {
    if (now.nanos() >= joiningUntil) {
      joiningUntil = Moment.NEVER;
    }
    classify(now);
    for (InetAddress address : pending()) {
      AnnouncedAddress one = addresses.get(address);
      long left = one == null ? 0 : one.holdsFor(now.nanos());
      if (left > 0 && left <= JOINING_NANOS) {
        join(address, now.nanos() + left);
      }
    }
  }

  /** An address gets its class at that time. */
  private void join(InetAddress address, long at) {
    // While all routes are of last resort, the peers have clients, too.
    if (isAnnouncedByPeer(address) || (hasRoute(address) && peers.runs() && !peers.areAllApart())) {
      joiningUntil = Math.max(isJoining() ? joiningUntil : at, at + Contest.FOLLOWING_NANOS);
    }
  }

  private void classify(Moment now) {
    Announce block = settings;
    if (block != null) {
      Readiness.Basis next = readiness.basis();
      if (!next.equals(basis)) {
        basis = next;
        holds = readiness.of(addressesOf(block), Purpose.ANNOUNCE);
        dueAt = 0;
      }
    }
    if (apart != peers.areAllApart() || cutOff != (apart && router.areAllDown())) {
      apart = peers.areAllApart();
      cutOff = apart && router.areAllDown();
      dueAt = 0;
    }
    followUnserved();
    if (now.nanos() < dueAt) {
      return;
    }
    Map<InetAddress, RouteClass> classes = block == null ? Map.of() : decide(block, now);
    if (!out.set(new Effect.AnnounceRoutes(block, classes))) {
      settle(block == null ? List.of() : addressesOf(block), now);
    }
  }

  private void followUnserved() {
    Set<InetAddress> next = new HashSet<>(cutOff || peers.all().isEmpty() ? List.of() : pending());
    boolean told =
        !next.isEmpty()
            && !peers.awaitsConnections()
            && peers.all().stream()
                .allMatch(peer -> peer.summary() != null || peer.taking().stage() == Stage.APART);
    if (!told) {
      next.retainAll(unserved);
    }
    next.removeIf(this::isAnnouncedByPeer);
    if (!next.equals(unserved)) {
      unserved = next;
      dueAt = 0;
    }
  }

  private boolean isAnnouncedByPeer(InetAddress address) {
    return peers.all().stream()
        .anyMatch(peer -> peer.summary() != null && peer.summary().announced().contains(address));
  }

  /** The addresses that have lost their route. After a start, the peers get time to connect. */
  private Set<InetAddress> withdrawn() {
    return all.stream()
        .filter(one -> one.announced() == null && !one.history().isEmpty())
        .map(Announcement::address)
        .collect(Collectors.toSet());
  }

  private static List<InetAddress> addressesOf(Announce block) {
    return block.addresses().stream().map(Announce.Address::address).toList();
  }

  private Map<InetAddress, RouteClass> decide(Announce block, Moment now) {
    Map<InetAddress, RouteClass> classes = new LinkedHashMap<>();
    Set<InetAddress> orphaned = apart ? withdrawn() : Set.of();
    for (Announce.Address a : block.addresses()) {
      List<Condition> conditions = new ArrayList<>();
      boolean shared = basis != null && basis.obstructedEverywhere().contains(a.address());
      for (Held held : holds.getOrDefault(a.address(), List.of())) {
        boolean counts =
            switch (held.hold()) {
              // The end of an operator's order does not wait for hold_up.
              case DRAIN -> false;
              case MACHINE -> !shared;
              // A peer that goes or comes during an outage must not prolong it.
              case CONNECTIONS, CHANGES ->
                  !(held.isActive() && peers.awaitsConnections() && unserved.contains(a.address()));
              default -> true;
            };
        boolean waitsForPeers =
            held.isActive() && (held.hold() == Hold.CONNECTIONS || held.hold() == Hold.CHANGES);
        if (counts && !(waitsForPeers && orphaned.contains(a.address()))) {
          conditions.add(held.condition());
        } else if (counts && !conditions.contains(LAST_RESORT)) {
          conditions.add(LAST_RESORT);
        }
      }
      Optional.ofNullable(unfit.get(a.address())).ifPresent(conditions::add);
      if (cutOff) {
        conditions.add(CUT_OFF);
      }
      RouteClass of =
          addresses
              .computeIfAbsent(
                  a.address(),
                  key -> new AnnouncedAddress(a, leftBehind.get(key), now.nanos(), now.instant()))
              .decide(a, conditions, drains.reason(), block.holdUp(), now.nanos());
      if (of != null) {
        classes.put(a.address(), of);
      }
    }
    return classes;
  }

  /** The kernel has what was decided: reports the changes. */
  private void settle(List<InetAddress> configured, Moment now) {
    Consumer<AnnounceEvent> events = event -> out.event(new JournalEvent.Announce(event));
    Map<InetAddress, AnnouncedAddress> gone = new LinkedHashMap<>(addresses);
    List<Announcement> next = new ArrayList<>();
    Set<InetAddress> pending = Set.copyOf(pending());
    dueAt = Moment.NEVER;
    for (InetAddress address : configured) {
      AnnouncedAddress one = gone.remove(address);
      if (one != null) {
        next.add(one.settled(refusals.get(address), now.instant(), events));
        long left = one.holdsFor(now.nanos());
        RouteClass route = next.getLast().announced();
        if (route != null && route.wantsClients() && pending.contains(address)) {
          join(address, now.nanos());
        }
        if (left > 0) {
          // Each second, as the time that is left is shown.
          dueAt = Math.min(dueAt, now.nanos() + Math.min(left, Moment.SECOND));
        }
      }
    }
    String cause =
        configured.isEmpty()
            ? "nothing is announced any more"
            : "it was removed from the configuration";
    gone.values().forEach(one -> one.ended(cause, events));
    addresses.keySet().removeAll(gone.keySet());
    all = List.copyOf(next);
    on(configured.isEmpty() ? RouterView.NOT_ASKED : router);
  }

  /** Whether the routers are about to spread the peers' connections anew, or just have. */
  public boolean isJoining() {
    return joiningUntil != Moment.NEVER;
  }

  /** When {@code hold_up} needs a look. */
  public long nextDeadline() {
    return Math.min(dueAt, joiningUntil);
  }

  /** The addresses of the class up or backup, but for those that no router hears of. */
  public Set<InetAddress> offered() {
    return offered;
  }

  /** How everything stands; null: the configuration announces nothing. */
  public @Nullable AnnounceReports reports() {
    return settings == null
        ? null
        : new AnnounceReports(
            settings, all, router, drains.directorSince(), peers.runs() ? peers.all() : null);
  }
}
