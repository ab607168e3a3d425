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
 * Decides from which senders the IPVS sync daemon accepts connections. The filter is needed because
 * the sync protocol has no authentication.
 *
 * <p>If a VRRP instance runs on the sync daemon's interface with the same IP version, only VRRP
 * peers are accepted: the configured unicast peers, and the routers whose adverts have been
 * received. Otherwise every sender is accepted, and {@link #problems} warns about that.
 *
 * <p>{@link SyncDaemonManager} calls {@link #apply} and {@link #onVrrpEvent} on the core thread.
 * Any thread may call the other methods.
 */
final class SyncPeerFilter implements BiPredicate<SyncSettings, InetAddress> {
  /** The maximum number of routers that are learned on an interface. No real cluster has more. */
  private static final int MAX_ROUTERS = 64;

  private static final long REJECTION_RETENTION_NANOS = Duration.ofMinutes(5).toNanos();

  /** An interface and an IP version on which VRRP or a sync daemon runs. */
  private record Link(@Nullable String device, boolean ipv6) {
    static Link of(VrrpInstance instance) {
      return new Link(instance.interfaceName(), instance.transport().ipv6());
    }

    static Link of(SyncSettings settings) {
      return new Link(settings.device(), settings.group() instanceof Inet6Address);
    }
  }

  private record RejectedSender(InetAddress address, String device, long atNanos) {}

  private Map<String, Link> linkByInstance = Map.of();
  private final Map<Link, Set<InetAddress>> learnedRouters = new HashMap<>();

  /**
   * The accepted senders on each link. The map is replaced on each change, so other threads can
   * read it without a lock.
   */
  private volatile Map<Link, Set<InetAddress>> peers = Map.of();

  private volatile @Nullable RejectedSender lastRejected;

  /**
   * Rebuilds the accepted senders from the configuration's VRRP instances and the routers learned
   * so far.
   */
  void apply(Configuration configuration) {
    Map<String, Link> links = new HashMap<>();
    Map<Link, Set<InetAddress>> all = new HashMap<>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      Link link = Link.of(instance);
      links.put(instance.name(), link);
      Set<InetAddress> addresses =
          all.computeIfAbsent(link, p -> new HashSet<>(learnedRouters.getOrDefault(p, Set.of())));
      instance.transport().unicastPeers().stream()
          .map(UnicastPeer::address)
          .forEach(addresses::add);
    }
    linkByInstance = links;
    learnedRouters.keySet().retainAll(all.keySet());
    peers = all;
  }

  /** Learns the address of another router from a VRRP event. */
  void onVrrpEvent(VrrpEvent event) {
    switch (event) {
      case VrrpEvent.MasterSeen e -> onVrrpEvent(e.instance(), e.master());
      case VrrpEvent.LowerPrioritySeen e -> onVrrpEvent(e.instance(), e.sender());
      case VrrpEvent.ConflictWon e -> onVrrpEvent(e.instance(), e.loser());
      default -> {}
    }
  }

  private void onVrrpEvent(String instance, InetAddress router) {
    Link link = linkByInstance.get(instance);
    if (link == null) {
      return;
    }
    Set<InetAddress> known = learnedRouters.computeIfAbsent(link, _ -> new HashSet<>());
    if (known.size() < MAX_ROUTERS && known.add(router)) {
      Map<Link, Set<InetAddress>> all = new HashMap<>(peers);
      Set<InetAddress> addresses = new HashSet<>(all.getOrDefault(link, Set.of()));
      addresses.add(router);
      all.put(link, addresses);
      peers = all;
    }
  }

  @Override
  public boolean test(SyncSettings settings, InetAddress sender) {
    Set<InetAddress> known = peers.get(Link.of(settings));
    if (known == null || known.contains(sender)) {
      return true;
    }
    lastRejected = new RejectedSender(sender, settings.device(), System.nanoTime());
    return false;
  }

  /**
   * Returns the problems of a receiving sync daemon with these settings: it accepts every sender,
   * or it has recently rejected one.
   */
  List<Problem> problems(SyncSettings settings) {
    var problems = new ArrayList<Problem>();
    Subject device = Subject.of(Subject.Kind.INTERFACE, settings.device());
    Set<InetAddress> known = peers.get(Link.of(settings));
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
    RejectedSender rejected = lastRejected;
    // Skip a sender that has since become known: a router may send connections just before its
    // first advert.
    if (rejected != null
        && known != null
        && !known.contains(rejected.address())
        && rejected.device().equals(settings.device())
        && System.nanoTime() - rejected.atNanos() < REJECTION_RETENTION_NANOS) {
      problems.add(
          ProblemCode.IPVS_SYNC_REJECTED.of(
              device,
              "lvs_sync_daemon: connections that "
                  + Addresses.text(rejected.address())
                  + " sends on "
                  + settings.device()
                  + " are rejected, because VRRP knows no such router there"));
    }
    return problems;
  }
}
