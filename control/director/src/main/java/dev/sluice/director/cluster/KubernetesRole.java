package dev.sluice.director.cluster;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.catalog.ClusterServices;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * This director's part in serving a Kubernetes cluster, beside its peers: whether it allocates
 * addresses, and which addresses it must leave to a peer that has Services it lacks.
 *
 * <p>The master of the carrying instance allocates. With {@code announce} there is no master, so it
 * is the first by host name of the directors that reach the API server.
 */
public final class KubernetesRole {
  /** The time in which the peer that has allocated so far hears of its successor, and stops. */
  public static final long NOTICE_NANOS = 3 * Moment.SECOND;

  private final ClusterServices cluster;
  private final AddressTable addresses;
  private final Peers peers;
  private final long number;
  private final Outbox out;

  private Map<InetAddress, String> bars = Map.of();
  private final Map<InetAddress, String> remedies = new HashMap<>();
  private long allocatesFrom = Moment.NEVER;
  private boolean allocates;

  /**
   * Connects the parts.
   *
   * @param number one that no other director has
   */
  public KubernetesRole(
      ClusterServices cluster, AddressTable addresses, Peers peers, long number, Outbox out) {
    this.cluster = cluster;
    this.addresses = addresses;
    this.peers = peers;
    this.number = number;
    this.out = out;
    out.assume(new Effect.AllocateAddresses(false));
  }

  /** Compares the Services with those of the peers; before VRRP is told of its holds. */
  public void compare() {
    remedies.clear();
    Map<InetAddress, String> next = cluster.outdated(addresses::isMastered);
    InetAddress own = cluster.downInterfaces().isEmpty() ? null : cluster.carrier();
    if (own != null) {
      next =
          with(
              next,
              own,
              new Diagnosis(
                  "Kubernetes Services are on "
                      + String.join(", ", cluster.downInterfaces())
                      + ", which is down or missing",
                  "bring the interface up, or correct the pool's 'interface' and reload"));
    }
    for (Peer peer : peers.all()) {
      PeerReport.Kubernetes theirs = reportOf(peer);
      InetAddress carrier = theirs == null || theirs.addresses() == 0 ? null : theirs.carrier();
      Diagnosis reason = theirs == null || carrier == null ? null : lack(peer, theirs, carrier);
      if (carrier != null && reason != null) {
        next = with(next, carrier, reason);
      }
    }
    if (!next.equals(bars)) {
      bars = next;
    }
  }

  private Map<InetAddress, String> with(
      Map<InetAddress, String> barred, InetAddress carrier, Diagnosis reason) {
    Map<InetAddress, String> more = new HashMap<>(barred);
    for (InetAddress address : cluster.addressesBeside(carrier)) {
      if (more.putIfAbsent(address, reason.fact()) == null) {
        remedies.put(address, reason.remedy());
      }
    }
    return more;
  }

  /** Why a peer's Services may be missing here; null: they are not. */
  private @Nullable Diagnosis lack(Peer peer, PeerReport.Kubernetes theirs, InetAddress carrier) {
    if (!cluster.isCarriedWith(carrier)) {
      return new Diagnosis(
          peer.label() + " serves Kubernetes Services in this instance",
          "copy its 'kubernetes' block to this director, or remove it there, too");
    }
    // A master stays: the peer may be the one that lags.
    if (addresses.isMastered(carrier) || theirs.digest() == cluster.digest()) {
      return null;
    }
    if (!cluster.isConnected()) {
      return new Diagnosis(
          "it has lost its connection to the API server, and "
              + peer.label()
              + " has other Kubernetes Services",
          ProblemCode.KUBERNETES_UNREACHABLE.remedy());
    }
    return cluster.count() == 0 && theirs.connected()
        ? new Diagnosis(
            "it has none of the Kubernetes Services of " + peer.label(),
            "compare the 'kubernetes' blocks of both directors")
        : null;
  }

  /** The addresses that it must not take from a living master, with the reason. */
  public Map<InetAddress, String> bars() {
    return bars;
  }

  /** The remedy for one of them. */
  public String remedy(InetAddress address) {
    return remedies.getOrDefault(address, ProblemCode.KUBERNETES_UNREACHABLE.remedy());
  }

  /**
   * Begins or ends to allocate.
   *
   * @param started whether the peers have had the time to connect
   */
  public void reconcile(
      List<VrrpStatus.Instance> instances, String hostName, boolean started, Moment now) {
    String carrier = cluster.instance();
    boolean first = carrier == null && cluster.isConnected() && isFirst(hostName);
    if (!first) {
      allocatesFrom = Moment.NEVER;
    } else if (allocatesFrom == Moment.NEVER && started && isHeard()) {
      allocatesFrom = now.nanos() + (peers.runs() ? NOTICE_NANOS : 0);
    }
    set(
        carrier == null
            ? now.nanos() >= allocatesFrom
            : instances.stream()
                .anyMatch(i -> i.name().equals(carrier) && i.state() == VrrpState.MASTER));
  }

  /** The daemon stops: its instances end unheard. */
  public void stop() {
    set(false);
  }

  private void set(boolean next) {
    allocates = next;
    out.set(new Effect.AllocateAddresses(next));
  }

  private boolean isFirst(String hostName) {
    for (Peer peer : peers.all()) {
      PeerReport.Kubernetes theirs = candidacy(peer);
      if (theirs != null) {
        int order = Objects.requireNonNull(peer.summary()).name().compareTo(hostName);
        if (order < 0 || (order == 0 && theirs.number() < number)) {
          return false;
        }
      }
    }
    return true;
  }

  /** A peer that does not hear this director goes on allocating. */
  private boolean isHeard() {
    return peers.all().stream()
        .noneMatch(peer -> candidacy(peer) != null && peer.giving().stage() == Stage.APART);
  }

  /** The report of a peer that could allocate announced addresses; null: it could not. */
  private static PeerReport.@Nullable Kubernetes candidacy(Peer peer) {
    PeerReport.Kubernetes theirs = reportOf(peer);
    return theirs != null && theirs.connected() && theirs.carrier() == null ? theirs : null;
  }

  private static PeerReport.@Nullable Kubernetes reportOf(Peer peer) {
    PeerReport report = peer.summary() == null ? null : peer.summary().report();
    return report == null ? null : report.kubernetes();
  }

  /** Whether this is the director that gives addresses to Services. */
  public boolean allocates() {
    return allocates;
  }

  /** What the peers hear; null: no cluster is served. */
  public PeerReport.@Nullable Kubernetes told() {
    return cluster.isConfigured()
        ? new PeerReport.Kubernetes(
            cluster.isConnected(), number, cluster.count(), cluster.digest(), cluster.carrier())
        : null;
  }
}
