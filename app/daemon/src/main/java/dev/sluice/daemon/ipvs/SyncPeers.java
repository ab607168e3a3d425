package dev.sluice.daemon.ipvs;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.ipvs.SyncSettings;
import dev.sluice.vrrp.VrrpEvent;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whose connections the sync daemon accepts, because the protocol has no password: those of
 * VRRP's peers if VRRP runs on the daemon's interface; elsewhere everybody's. Peers are the
 * configured ones, and routers that were heard as master.
 *
 * <p>{@link #apply} and {@link #heard} come from one thread at a time; the rest from any.
 */
final class SyncPeers implements BiPredicate<SyncSettings, InetAddress> {
  /** Limit of routers on an interface; no real cluster has more. */
  private static final int MOST = 64;

  private static final long REMEMBERED_NANOS = Duration.ofMinutes(5).toNanos();

  /** An interface and a family that VRRP runs on. */
  private record Place(@Nullable String device, boolean ipv6) {
    static Place of(VrrpInstance instance) {
      return new Place(instance.interfaceName(), instance.transport().ipv6());
    }

    static Place of(SyncSettings settings) {
      return new Place(settings.device(), settings.group() instanceof Inet6Address);
    }
  }

  private record Stranger(InetAddress address, String device, long atNanos) {}

  private Map<String, Place> instances = Map.of();
  private final Map<Place, Set<InetAddress>> routers = new HashMap<>();

  /** Peers by interface and family. */
  private volatile Map<Place, Set<InetAddress>> peers = Map.of();

  private volatile @Nullable Stranger last;

  /** Takes the peers of these instances. */
  void apply(Configuration configuration) {
    Map<String, Place> places = new HashMap<>();
    Map<Place, Set<InetAddress>> all = new HashMap<>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      Place place = Place.of(instance);
      places.put(instance.name(), place);
      Set<InetAddress> of =
          all.computeIfAbsent(place, p -> new HashSet<>(routers.getOrDefault(p, Set.of())));
      instance.transport().unicastPeers().stream().map(UnicastPeer::address).forEach(of::add);
    }
    instances = places;
    routers.keySet().retainAll(all.keySet());
    peers = all;
  }

  /** Handles an event of VRRP, which may name another router. */
  void heard(VrrpEvent event) {
    switch (event) {
      case VrrpEvent.MasterSeen e -> heard(e.instance(), e.master());
      case VrrpEvent.LowerPrioritySeen e -> heard(e.instance(), e.sender());
      case VrrpEvent.ConflictWon e -> heard(e.instance(), e.loser());
      default -> {}
    }
  }

  private void heard(String instance, InetAddress router) {
    Place place = instances.get(instance);
    if (place == null) {
      return;
    }
    Set<InetAddress> known = routers.computeIfAbsent(place, _ -> new HashSet<>());
    if (known.size() < MOST && known.add(router)) {
      Map<Place, Set<InetAddress>> all = new HashMap<>(peers);
      Set<InetAddress> more = new HashSet<>(all.getOrDefault(place, Set.of()));
      more.add(router);
      all.put(place, more);
      peers = all;
    }
  }

  @Override
  public boolean test(SyncSettings settings, InetAddress sender) {
    Set<InetAddress> known = peers.get(Place.of(settings));
    if (known == null || known.contains(sender)) {
      return true;
    }
    last = new Stranger(sender, settings.device(), System.nanoTime());
    return false;
  }

  /** The problems of a backup with these settings. */
  List<Problem> problems(SyncSettings settings) {
    var problems = new ArrayList<Problem>();
    Subject device = Subject.of(Subject.Kind.INTERFACE, settings.device());
    Set<InetAddress> known = peers.get(Place.of(settings));
    if (known == null) {
      problems.add(
          ProblemCode.IPVS_SYNC_OPEN.of(
              device,
              "lvs_sync_daemon: connections are accepted from any machine on "
                  + settings.device()
                  + ", because no vrrp_instance there identifies the other director",
              "allow UDP port "
                  + settings.port()
                  + " only from that director, in the firewall's saved rules"));
    }
    Stranger stranger = last;
    // A router may send connections a moment before its first advert.
    if (stranger != null
        && known != null
        && !known.contains(stranger.address())
        && stranger.device().equals(settings.device())
        && System.nanoTime() - stranger.atNanos() < REMEMBERED_NANOS) {
      problems.add(
          ProblemCode.IPVS_SYNC_REJECTED.of(
              device,
              "lvs_sync_daemon: connections that "
                  + Addresses.text(stranger.address())
                  + " sends on "
                  + settings.device()
                  + " are rejected, because VRRP knows no such router there"));
    }
    return problems;
  }
}
