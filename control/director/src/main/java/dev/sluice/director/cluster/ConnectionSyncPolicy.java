package dev.sluice.director.cluster;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.catalog.ServiceReconciler;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.director.port.SyncScope;
import dev.sluice.director.port.TcpResetSuppression;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides which connections {@code connection_sync} sends to the peers, and whether the data plane
 * may reset TCP connections that it does not know.
 *
 * <p>Normally a director sends only the connections of the services that it serves. During a
 * handover, when VIPs move between directors, every director also sends connections that are still
 * opening and those of VIPs that have just left. No director resets an unknown connection in that
 * time, because its entry may still be on the way.
 *
 * <p>The director calls {@link #reconcile} on the core thread. The results are {@link
 * DirectorEffect.SetSyncScope} and {@link DirectorEffect.HoldResets}.
 */
public final class ConnectionSyncPolicy {
  private final VipOwnershipTable addresses;
  private final ServiceReconciler services;
  private final PlaneLoader loader;
  private final PeerTracker peers;
  private final DualMasterTracker dualMaster;
  private final MaglevSyncPolicy maglevSync;
  private final EffectOutbox out;

  /** The inputs from which {@link #excludedServices} was computed. */
  private record CacheKey(
      long version,
      boolean syncRunning,
      boolean handoverActive,
      boolean followsMarks,
      Set<InetAddress> lostAddresses) {}

  private @Nullable CacheKey cacheKey;

  /** The services whose connections are not sent, because another director serves them. */
  private Set<VirtualServer.Key> excludedServices = Set.of();

  private Set<VirtualServer.Key> followedServices = Set.of();

  /**
   * All services that another director serves. Unlike {@link #excludedServices}, this includes
   * services that have just left and whose connections are still sent.
   */
  private Set<VirtualServer.Key> remoteServices = Set.of();

  /**
   * Counts the times that services moved here. Each increment makes the peers request all
   * connections again.
   */
  private long takeovers;

  /** Whether another director may serve one of the services. */
  private boolean shared;

  private boolean isAssistingPeerHandover;
  private boolean awaitsConnections;
  private boolean holdsRefusals;

  public ConnectionSyncPolicy(
      VipOwnershipTable addresses,
      ServiceReconciler services,
      PlaneLoader loader,
      PeerTracker peers,
      DualMasterTracker dualMaster,
      MaglevSyncPolicy maglevSync,
      EffectOutbox out) {
    this.addresses = addresses;
    this.services = services;
    this.loader = loader;
    this.peers = peers;
    this.dualMaster = dualMaster;
    this.maglevSync = maglevSync;
    this.out = out;
  }

  /**
   * Emits which connections are sent and whether resets of unknown connections are suppressed, if
   * either has changed.
   *
   * @param handingOver whether this director itself has begun a handover
   * @param checkingServers whether this director is a new master that has yet to find out which
   *     servers are up
   */
  public void reconcile(boolean handingOver, boolean checkingServers) {
    isAssistingPeerHandover = peers.isAnyHandingOver();
    boolean handoverActive = handingOver || isAssistingPeerHandover;
    // behindFirewall() is true if IPVS forwards, which replaces a template only when told to.
    boolean followsMarks = loader.behindFirewall() && addresses.isBackupOfAll();
    var next =
        new CacheKey(
            services.version(),
            peers.isSyncRunning(),
            handoverActive,
            followsMarks,
            dualMaster.lostAddresses());
    if (!next.equals(cacheKey)) {
      cacheKey = next;
      updateExcludedServices(handoverActive);
      followedServices = followsMarks ? withMarks(excludedServices) : excludedServices;
    }
    out.addIfChanged(
        new DirectorEffect.SetSyncScope(
            new SyncScope(
                excludedServices,
                followedServices,
                takeovers,
                handoverActive,
                maglevSync.exemptServices(),
                shared,
                !loader.isWanted())));
    awaitsConnections =
        checkingServers
            || (peers.isSyncRunning()
                && (handoverActive || dualMaster.isAwaitingLoserConnections()));
    emitHold();
    assert awaitsConnections || !isAssistingPeerHandover
        : "a director that reports itself prepared resets no unknown connection";
    assert handoverActive
            || !dualMaster.lostAddresses().isEmpty()
            || excludedServices.size() == remoteServices.size()
        : "the connections of another director's services are sent only during a move";
  }

  /** Sets whether clients are not to be refused for now, which a hold of resets includes. */
  public void holdRefusals(boolean next) {
    if (next != holdsRefusals) {
      holdsRefusals = next;
      emitHold();
    }
  }

  private void emitHold() {
    // If armed, the VRRP thread suppresses resets by itself when it wins against a live master. If
    // held, they are suppressed right now.
    boolean armed = !peers.syncWait().isZero();
    out.addIfChanged(
        new DirectorEffect.HoldResets(
            new TcpResetSuppression(
                awaitsConnections || holdsRefusals, armed, dualMaster.dualMasterCount())));
  }

  /** The addresses of a firewall mark are often unknown, so no VRRP state excludes it. */
  private Set<VirtualServer.Key> withMarks(Set<VirtualServer.Key> excluded) {
    Set<VirtualServer.Key> all = new HashSet<>(excluded);
    services.activeTable().services().stream()
        .map(service -> service.key())
        .filter(key -> key.mark() != 0 && addresses.addressesOf(key).isEmpty())
        .forEach(all::add);
    return all;
  }

  private void updateExcludedServices(boolean handoverActive) {
    Set<VirtualServer.Key> nextExcluded = new HashSet<>();
    Set<VirtualServer.Key> nextRemote = new HashSet<>();
    shared = false;
    if (peers.isSyncRunning()) {
      services
          .activeTable()
          .services()
          .forEach(service -> {
            VirtualServer.Key key = service.key();
            shared |= !addresses.isServedOnlyHere(key);
            if (addresses.isServedByPeer(key)) {
              nextRemote.add(key);
              boolean leaving =
                  !Collections.disjoint(dualMaster.lostAddresses(), addresses.addressesOf(key))
                      || (handoverActive && !excludedServices.contains(key));
              if (!leaving) {
                nextExcluded.add(key);
              }
            }
          });
    }
    // Count a takeover if any service has moved here. That includes a service that comes back while
    // its connections are still being sent, and so was never excluded. Another master may have sent
    // connections of that service here in the meantime. Received connections do not count as
    // changes, so they are passed on only when a takeover makes the peers request everything again.
    takeovers +=
        nextExcluded.containsAll(excludedServices) && nextRemote.containsAll(remoteServices)
            ? 0
            : 1;
    remoteServices = nextRemote;
    if (!nextExcluded.equals(excludedServices)) {
      excludedServices = nextExcluded;
    }
  }

  /**
   * Returns whether this director has switched to handover behavior because a peer reports a
   * handover.
   */
  public boolean isAssistingPeerHandover() {
    return isAssistingPeerHandover;
  }

  /** Discards the cached results, so that the next round computes them from the inputs. */
  public void recompute() {
    cacheKey = null;
  }
}
