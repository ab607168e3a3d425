package dev.sluice.vrrp.machine;

import dev.sluice.config.model.vrrp.GarpSettings;
import dev.sluice.config.model.vrrp.VrrpInstance;

/**
 * The settings of one {@code vrrp_instance} that its {@link VrrpMachine} needs, with defaults
 * resolved and times in nanoseconds.
 *
 * @param priority the configured base priority
 * @param downTimerAdverts the number of missed adverts after which the master counts as dead
 * @param startAsMaster whether the configuration says {@code state MASTER}
 * @param preempt false with the keywords nopreempt or {@code nopreempt_strict}; an address owner
 *     always preempts
 * @param preemptDelayNanos the {@code preempt_delay}, or 0 for none
 * @param lowerPrioNoAdvert whether a MASTER omits its immediate advert in response to a lower
 *     priority
 * @param higherPrioSendAdvert whether a MASTER sends one last advert before it yields to a better
 *     router
 * @param inSyncGroup whether the instance can become MASTER only together with its sync group
 * @param unicast whether adverts go to listed peers instead of the multicast group
 * @param garp the repeats and delays of gratuitous ARP
 * @param fastRelease whether a backup skips the skew time when its master resigns with priority 0
 * @param fastPreempt whether a backup preempts almost at once when the master's priority falls
 *     below its own
 * @param nopreemptStrict whether an established master yields to a better newcomer only if the
 *     newcomer keeps sending adverts
 * @param timerExpiredBackup the highest priority among the other routers, or 0 to turn {@code
 *     timer_expired_backup} off. Without preemption, a master that has been silent for longer than
 *     the Master_Down_Interval of that priority becomes BACKUP.
 * @param strict whether the instance follows the RFC to the letter
 * @param virtualMac whether the instance has a virtual MAC device
 */
public record InstanceSettings(
    String name,
    int version,
    int priority,
    long advertIntervalNanos,
    int downTimerAdverts,
    boolean startAsMaster,
    boolean preempt,
    long preemptDelayNanos,
    boolean lowerPrioNoAdvert,
    boolean higherPrioSendAdvert,
    boolean inSyncGroup,
    boolean unicast,
    GarpSettings garp,
    boolean fastRelease,
    boolean fastPreempt,
    boolean nopreemptStrict,
    int timerExpiredBackup,
    boolean strict,
    boolean virtualMac) {

  /**
   * The time in which BFD detects a failure with {@code fast_failover}: three packets at intervals
   * of 50 ms.
   */
  private static final long BFD_DETECTION_NANOS = 150_000_000L;

  /** The longest time for which a planned restart may delay a takeover. */
  private static final int MAX_RESTART_SECONDS = 15;

  /** The time that may pass between the renewal of the leases and the daemon's last advert. */
  private static final long RESTART_MARGIN_NANOS = 500_000_000L;

  /** Derives the settings from an instance's configuration. */
  public static InstanceSettings of(VrrpInstance instance, boolean inSyncGroup) {
    return new InstanceSettings(
        instance.name(),
        instance.adverts().version(),
        instance.election().priority(),
        instance.timing().advertInterval().toNanos(),
        instance.timing().downTimerAdverts(),
        instance.election().startAsMaster(),
        (instance.election().preempt() && !instance.election().nopreemptStrict())
            || instance.election().priority() == EffectivePriority.OWNER,
        instance.timing().preemptDelay().toNanos(),
        instance.election().lowerPrioNoAdvert(),
        instance.election().higherPrioSendAdvert(),
        inSyncGroup,
        instance.unicast(),
        instance.held().garp(),
        fastRelease(instance),
        // fastPreempt needs an explicit fast_release, although fast_release is on by default for
        // two unicast routers. If both routers track the same resource and it fails, the master's
        // priority may fall first. Waiting a moment lets the backup's priority fall too, which
        // avoids a useless failover.
        Boolean.TRUE.equals(instance.timing().fastRelease()) && !instance.election().strict(),
        instance.election().nopreemptStrict() && !instance.election().strict(),
        instance.timing().timerExpiredBackup(),
        instance.election().strict(),
        instance.link().vmac() != null);
  }

  /** Returns a copy with another instance name. */
  InstanceSettings withName(String newName) {
    return new InstanceSettings(
        newName,
        version,
        priority,
        advertIntervalNanos,
        downTimerAdverts,
        startAsMaster,
        preempt,
        preemptDelayNanos,
        lowerPrioNoAdvert,
        higherPrioSendAdvert,
        inSyncGroup,
        unicast,
        garp,
        fastRelease,
        fastPreempt,
        nopreemptStrict,
        timerExpiredBackup,
        strict,
        virtualMac);
  }

  /**
   * Returns how long after an advert the backups are certain to wait for the next one. A daemon
   * that restarts within this time may resume as MASTER.
   */
  public static long backupsWaitNanos(VrrpInstance instance) {
    VrrpInstance.Timing timing = instance.timing();
    return timing.fastFailover()
        ? BFD_DETECTION_NANOS
        : timing.downTimerAdverts() * timing.advertInterval().toNanos();
  }

  /**
   * Returns the advert interval with which a master announces a planned restart (V-70a). It is the
   * longest one with which even a backup of priority 1 takes over within 15 s, and before a fresh
   * lease ends. It is never shorter than the configured interval. Version 2 keeps the configured
   * interval, because its backups drop adverts with any other.
   */
  public static long restartIntervalNanos(VrrpInstance instance) {
    long configured = instance.timing().advertInterval().toNanos();
    int lease = instance.held().vipLeaseSeconds();
    int seconds = lease == 0 ? MAX_RESTART_SECONDS : Math.min(lease, MAX_RESTART_SECONDS);
    long interval =
        (seconds * 1_000_000_000L - RESTART_MARGIN_NANOS)
            / (instance.timing().downTimerAdverts() + 1);
    return instance.adverts().version() == 2
        ? configured
        : Math.max(configured, interval - interval % VrrpTimers.CENTISECOND);
  }

  /**
   * Returns whether {@code fast_release} is on. By default it is on with exactly one unicast peer,
   * because then no second backup can compete for the takeover. Strict mode turns it off.
   */
  public static boolean fastRelease(VrrpInstance instance) {
    Boolean configured = instance.timing().fastRelease();
    return !instance.election().strict()
        && (configured != null ? configured : instance.transport().unicastPeers().size() == 1);
  }
}
