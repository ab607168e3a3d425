package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.scheduler.PickSequence;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.lvs.scheduler.SchedulerServerOrder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The Java-side state of one virtual service in the eBPF data plane: its index in the BPF maps, its
 * real servers, and the schedule and settings that were last written for it.
 *
 * <p>{@link ServiceMapWriter} creates and changes these objects on the core thread. Other threads
 * use the immutable {@link #snapshot} instead.
 */
public final class PlaneService {
  /** The index of the service's record in the BPF maps. */
  public final int index;

  public final VirtualServer.Key key;
  Scheduling scheduling;
  public Persistence persistence = Persistence.NONE;
  public Features features = Features.NONE;
  SchedulerKind kind;

  /**
   * The servers in scheduling order. If the service uses a precomputed sequence, this is the
   * scheduler's state before the sequence's first pick.
   */
  SchedulerServerOrder<RealKey> serverOrder;

  /**
   * The precomputed picks of rr or wrr. The sequence is empty if the BPF programs choose among the
   * servers themselves.
   */
  PickSequence<RealKey> sequence = PickSequence.none();

  /** Which of the service's two schedules the BPF programs use: 0 or 1. */
  int activeRing;

  /** The pool memory of the two schedules. */
  final ScheduleSlotAllocator.Extent[] extents = {
    ScheduleSlotAllocator.Extent.NONE, ScheduleSlotAllocator.Extent.NONE
  };

  /** The servers in use, in the order in which they were added. */
  public final Map<RealKey, Real> reals = new LinkedHashMap<>();

  /**
   * The removed servers that still have a record, as in the trash of IPVS. Packets of their
   * connections are dropped. A server that is added again gets its counters back.
   */
  public final Map<RealKey, Real> trash = new LinkedHashMap<>();

  /** Whether the service was removed, and is kept only until its trash is empty. */
  public boolean removed;

  /**
   * Whether the slow path checks for each packet that the service applies, for example by the
   * kernel's routing.
   */
  boolean perPacketCheck;

  /**
   * The client networks that are trusted to send a PROXY header themselves, as written into the
   * trie.
   */
  Access trustedProxies = Access.EVERYBODY;

  /**
   * The allow and deny prefixes that are in the trie. They are fewer than those in {@link
   * #features} while the trie is full.
   */
  Access writtenAccess = Access.EVERYBODY;

  /** Whether any server of this service uses full NAT, or has used it before. */
  public boolean fullNat;

  /**
   * The desired service that was last applied in full, or null if it is unknown or was applied only
   * in part.
   */
  ServiceTable.@Nullable Service applied;

  /** False if the last change failed halfway, so that the maps may not match this object. */
  boolean consistent = true;

  private @Nullable ServiceSnapshot snapshot;
  private boolean snapshotStale;

  PlaneService(int index, VirtualServer.Key key, Scheduling scheduling, SchedulerKind kind) {
    this.index = index;
    this.key = key;
    this.scheduling = scheduling;
    this.kind = kind;
    this.serverOrder = SchedulerServerOrder.of(kind, List.of());
  }

  /** Returns, for each server in use, whether it has a weight above 0. */
  public Map<RealKey, Boolean> weightedByServer() {
    Map<RealKey, Boolean> servers = new LinkedHashMap<>();
    reals.forEach((key, real) -> servers.put(key, real.weight > 0));
    return servers;
  }

  /** The Java-side state of one real server of a service. */
  public static final class Real {
    /** The index of the server's record in the BPF maps. */
    public final int index;

    public final RealKey key;
    int weight;

    /** The most recent weight other than 0, by which the scheduler mh keeps the server's slots. */
    int lastNonZeroWeight;

    /**
     * Whether, and for what reason, the server gets no new connections, not even those of
     * persistent clients.
     */
    public ServiceTable.Exclusion lost = ServiceTable.Exclusion.NONE;

    ForwardingMethod method = ForwardingMethod.DR;

    /** The tunnel settings, which apply only to the method TUN. */
    Tunnel tunnel = Tunnel.ipip();

    /** The full-NAT settings, which apply only to the method FULLNAT. */
    public FullNat fullNat = FullNat.PLAIN;

    int upperThreshold;
    int lowerThreshold;

    /**
     * For a server in the trash, the time in jiffies at which it was removed or last had a
     * connection entry.
     */
    int idleSince;

    /**
     * Whether the server had connection entries when it was removed. If so, its counters continue
     * when it is added again.
     */
    boolean hadEntries;

    /**
     * Whether the server is known only from the connections of a peer or a replaced plane, and was
     * never configured in this plane.
     */
    boolean remoteOnly;

    Real(int index, RealKey key, int weight) {
      this.index = index;
      this.key = key;
      weight(weight);
    }

    /**
     * Returns the server's index. Equality is identity, and the index is cheaper than an identity
     * hash, which the JVM would have to generate.
     */
    @Override
    @SuppressWarnings("EqualsHashCode")
    public int hashCode() {
      return index;
    }

    void weight(int newWeight) {
      weight = newWeight;
      lastNonZeroWeight = newWeight > 0 ? newWeight : lastNonZeroWeight;
    }
  }

  /** Marks the snapshot as outdated. Call it after servers were added or removed. */
  void invalidateSnapshot() {
    snapshotStale = true;
  }

  /**
   * Returns an immutable snapshot of the service. The same instance is returned until the servers
   * change, because with many services most stay unchanged.
   */
  public ServiceSnapshot snapshot() {
    if (snapshot == null || snapshotStale) {
      ServiceSnapshot current = ServiceSnapshot.of(this);
      snapshot = snapshot != null && snapshot.equals(current) ? snapshot : current;
      snapshotStale = false;
    }
    return snapshot;
  }

  /**
   * Returns all servers that may still count packets, both in use and in the trash, by their
   * indexes.
   */
  public Map<Integer, Real> allReals() {
    Map<Integer, Real> all = new TreeMap<>();
    reals.values().forEach(r -> all.put(r.index, r));
    trash.values().forEach(r -> all.put(r.index, r));
    return all;
  }
}
