package dev.sluice.vrrp.lifecycle;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.PlaneDependency;
import dev.sluice.vrrp.machine.EffectivePriority;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.StaticInstanceStatus;
import dev.sluice.vrrp.machine.TrackerSpec;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A running VRRP instance as {@link VrrpLifecycle} manages it: its configuration, its source
 * address and a few life cycle flags.
 *
 * <p>The protocol state is not stored here, but in the instance's state machine in the {@code
 * VrrpRouter}. The Linux driver and the simulator each add their own data, such as sockets, in a
 * subclass. Only the thread that runs the life cycle uses these objects.
 */
public abstract class ManagedInstance {
  private VrrpInstancesPlan.Instance plan;
  private StaticInstanceStatus facts;

  /**
   * The instance's name. It is stored apart from the plan, because a reload renames instances
   * before it replaces their plans.
   */
  String name;

  @Nullable InetAddress sourceAddress;
  boolean hasSeenPeer;

  /** Whether connection sync has shown a peer with this instance. A backup sends no adverts. */
  boolean backedUp;

  @Nullable Instant standbyRequestedAt;

  /** Whether adverts arrive only as their copies over UDP, as of the last advert. */
  boolean onlyCopies;

  /** Whether the instance's adverts are suppressed because it is about to stop. */
  boolean muted;

  /** Whether the instance's adverts announce a planned restart of the daemon. */
  boolean restarting;

  /**
   * The floating IPs that the instance still keeps from its time as MASTER, because a cloud
   * provider has not yet moved their traffic to the new master.
   */
  List<InetAddress> keptAddresses = List.of();

  protected ManagedInstance(VrrpInstancesPlan.Instance plan) {
    this.plan = plan;
    this.name = plan.config().name();
    this.facts = StaticInstanceStatus.of(plan.config(), plan.group());
  }

  final void replacePlan(VrrpInstancesPlan.Instance next) {
    plan = next;
    facts = StaticInstanceStatus.of(next.config(), next.group());
  }

  public final String name() {
    return name;
  }

  public final VrrpInstancesPlan.Instance plan() {
    return plan;
  }

  public final VrrpInstance config() {
    return plan.config();
  }

  public final @Nullable String group() {
    return plan.group();
  }

  public final List<TrackerSpec> trackers() {
    return plan.trackers();
  }

  public final StaticInstanceStatus facts() {
    return facts;
  }

  /** Returns the source address of the instance's adverts, or null if it has none yet. */
  public final @Nullable InetAddress sourceAddress() {
    return sourceAddress;
  }

  /**
   * Returns whether another router of this virtual router has ever been seen, so that a peer exists
   * that can take over.
   */
  public final boolean hasSeenPeer() {
    return hasSeenPeer;
  }

  /** Returns the interval that the instance's adverts state. */
  public final long advertisedIntervalNanos() {
    return restarting
        ? InstanceSettings.restartIntervalNanos(config())
        : plan.settings().advertIntervalNanos();
  }

  /** Returns how long after an advert the backups are certain to wait for the next one. */
  final long backupsWaitNanos() {
    return restarting
        ? config().timing().downTimerAdverts() * advertisedIntervalNanos()
        : InstanceSettings.backupsWaitNanos(config());
  }

  /** Returns whether the instance still keeps floating IPs although it is no longer MASTER. */
  public final boolean keepsAddresses() {
    return !keptAddresses.isEmpty();
  }

  /**
   * Returns when an operator last put the instance on standby, in which it leaves the master role
   * to another router, or null if that never happened. The value remains after the standby has
   * ended.
   */
  public final @Nullable Instant standbyRequestedAt() {
    return standbyRequestedAt;
  }

  /**
   * Returns the lifetime with which the addresses are added to the kernel, or 0 if they do not
   * expire. The addresses of a router without peers never expire, because no other router would
   * take them over.
   */
  public final long leaseSeconds() {
    return hasSeenPeer || backedUp ? config().held().vipLeaseSeconds() : 0;
  }

  /** Returns whether the other instance is this one, or a member of the same sync group. */
  final boolean movesWith(ManagedInstance other) {
    return equals(other) || (group() != null && Objects.equals(group(), other.group()));
  }

  /** Returns how much the instance depends on the data plane, or null if it does not. */
  final @Nullable PlaneDependency planeDependency() {
    for (PlaneDependency dependency : PlaneDependency.values()) {
      if (trackers().contains(TrackerSpec.plane(dependency))) {
        return dependency;
      }
    }
    return null;
  }

  /**
   * Returns whether a timeout of this BFD session counts as the failure of the master, if the
   * session's neighbor is the master. That applies to all sessions with {@code fast_failover}, and
   * otherwise to sessions tracked as {@code fused}.
   */
  final boolean failsOverOnBfdSession(String session) {
    if (config().timing().fastFailover()) {
      return true;
    }
    for (TrackerSpec tracker : trackers()) {
      if (tracker.fused()
          && tracker.source() == EffectivePriority.Source.BFD
          && tracker.name().equals(session)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the neighbor may receive this instance's adverts: it is a unicast peer or, with
   * multicast, has the same address family.
   */
  public final boolean advertisesTo(InetAddress neighbor) {
    return config().unicast()
        ? config().transport().unicastPeers().stream()
            .anyMatch(peer -> peer.address().equals(neighbor))
        : config().transport().ipv6() == neighbor instanceof Inet6Address;
  }
}
