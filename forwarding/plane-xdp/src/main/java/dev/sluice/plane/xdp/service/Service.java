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
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.lvs.scheduler.Sequence;
import dev.sluice.lvs.scheduler.ServerOrder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The plane's state of one virtual service. Owned by the plane's thread. */
public final class Service {
  public final int number;
  public final VirtualServer.Key key;
  Scheduling scheduling;
  public Persistence persistence = Persistence.NONE;
  public Features features = Features.NONE;
  SchedulerKind kind;

  /** The servers in the scheduler's order; with a sequence: as it was before the first pick. */
  ServerOrder<RealKey> roster;

  /** Empty where the programs compare the servers themselves. */
  Sequence<RealKey> sequence = Sequence.none();

  int activeRing;
  final ScheduleMemory.Extent[] extents = {ScheduleMemory.Extent.NONE, ScheduleMemory.Extent.NONE};

  /** Servers in use, in the order they were added. */
  public final Map<RealKey, Real> reals = new LinkedHashMap<>();

  /**
   * Removed servers: their entries' packets are dropped, and they come back with their counters.
   */
  public final Map<RealKey, Real> trash = new LinkedHashMap<>();

  public boolean removed;

  /** In force while the kernel's routing says so. */
  boolean byRoute;

  /** Clients that have a PROXY header of their own. */
  Access trusted = Access.EVERYBODY;

  /** Its prefixes in the trie; fewer than those of its features while they do not fit. */
  Access listed = Access.EVERYBODY;

  /** One of its servers gets packets by full NAT, or got them before. */
  public boolean fullNat;

  /** The desired service that is in force; null: not known, or only in part. */
  ServiceTable.@Nullable Service fulfilled;

  /** False: its last change failed half-way. */
  boolean whole = true;

  private @Nullable ServiceSnapshot view;
  private boolean viewIsStale;

  Service(int number, VirtualServer.Key key, Scheduling scheduling, SchedulerKind kind) {
    this.number = number;
    this.key = key;
    this.scheduling = scheduling;
    this.kind = kind;
    this.roster = ServerOrder.of(kind, List.of());
  }

  /** A real server of it. */
  public static final class Real {
    public final int number;
    public final RealKey key;
    int weight;

    /** The last one that was not 0. */
    int lastWeight;

    /** Why it has no persistent clients, either. */
    public ServiceTable.Lost lost = ServiceTable.Lost.NO;

    ForwardingMethod method = ForwardingMethod.DR;

    /** With method TUN. */
    Tunnel tunnel = Tunnel.ipip();

    /** With method FULLNAT. */
    public FullNat fullNat = FullNat.PLAIN;

    int upperThreshold;
    int lowerThreshold;

    /** Jiffies at which its last entry was seen, or at which it was removed; only in the trash. */
    int idleSince;

    /** Had entries when it was removed: then its counters go on when it comes back. */
    boolean hadEntries;

    /** Only others know it: it was never here, or not since this plane was made. */
    boolean foreign;

    Real(int number, RealKey key, int weight) {
      this.number = number;
      this.key = key;
      weight(weight);
    }

    /** Each is itself, and its number is at hand: the JVM's own number would have to be made. */
    @Override
    public int hashCode() {
      return number;
    }

    void weight(int next) {
      weight = next;
      lastWeight = next > 0 ? next : lastWeight;
    }
  }

  /** Call after servers were added or removed. */
  void serversChanged() {
    viewIsStale = true;
  }

  /** A snapshot, replaced only after a change: with many services most stay as they are. */
  public ServiceSnapshot view() {
    if (view == null || viewIsStale) {
      ServiceSnapshot made = ServiceSnapshot.of(this);
      view = view != null && view.equals(made) ? view : made;
      viewIsStale = false;
    }
    return view;
  }

  /** All numbers of servers that may still count packets, in and out of use. */
  public Map<Integer, Real> allReals() {
    Map<Integer, Real> all = new TreeMap<>();
    reals.values().forEach(r -> all.put(r.number, r));
    trash.values().forEach(r -> all.put(r.number, r));
    return all;
  }
}
