package dev.sluice.vrrp.machine;

import dev.sluice.config.model.vrrp.GarpSettings;
import dev.sluice.config.model.vrrp.VrrpInstance;

/**
 * The settings of an instance that its machine needs.
 *
 * @param preempt false with nopreempt; an owner always preempts
 * @param preemptDelayNanos 0: none
 * @param downTimerAdverts adverts missed before the master counts as dead
 * @param inSyncGroup whether becoming MASTER needs the group's consent
 * @param unicast whether adverts go to listed peers
 * @param fastRelease on priority 0 of the master the skew is left out
 * @param fastRelief a master whose priority falls below ours is relieved at once
 * @param nopreemptStrict a sitting master yields to a newcomer only if that insists
 * @param timerExpiredBackup 0: off; else the highest priority among the others: a master later than
 *     such a router's Master_Down_Interval steps back (needs nopreempt)
 * @param strict the RFC to the letter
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
    boolean fastRelief,
    boolean nopreemptStrict,
    int timerExpiredBackup,
    boolean strict,
    boolean virtualMac) {

  /** With {@code fast_failover}, three packets of 50 ms. */
  private static final long BFD_DETECTION_NANOS = 150_000_000L;

  /** The settings of a configured instance. */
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
        // Not in every pair: where both watch the same thing, a moment tells that both have lost
        // it.
        Boolean.TRUE.equals(instance.timing().fastRelease()) && !instance.election().strict(),
        instance.election().nopreemptStrict() && !instance.election().strict(),
        instance.timing().timerExpiredBackup(),
        instance.election().strict(),
        instance.link().vmac() != null);
  }

  /** These settings under another name. */
  InstanceSettings named(String other) {
    return new InstanceSettings(
        other,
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
        fastRelief,
        nopreemptStrict,
        timerExpiredBackup,
        strict,
        virtualMac);
  }

  /** For how long after an advert the backups surely wait for the next: a daemon may resume. */
  public static long backupsWaitNanos(VrrpInstance instance) {
    VrrpInstance.Timing timing = instance.timing();
    return timing.fastFailover()
        ? BFD_DETECTION_NANOS
        : timing.downTimerAdverts() * timing.advertInterval().toNanos();
  }

  /** With exactly one peer, or where it is written: nobody else can want to take over. */
  public static boolean fastRelease(VrrpInstance instance) {
    Boolean written = instance.timing().fastRelease();
    return !instance.election().strict()
        && (written != null ? written : instance.transport().unicastPeers().size() == 1);
  }
}
