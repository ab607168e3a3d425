package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.Phase.Announcements;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The ways into and out of MASTER, in keepalived's order of actions, and the timers they set. */
final class Transitions {
  private final InstanceSettings settings;

  Transitions(InstanceSettings settings) {
    this.settings = settings;
  }

  /** Master_Down_Interval for a priority. */
  long downNanos(int priority, long masterIntervalNanos) {
    return VrrpTimers.masterDownNanos(
        settings.version(), priority, masterIntervalNanos, settings.downTimerAdverts());
  }

  /**
   * Version 3 learns the master's interval, but nothing below the wire's own tick; version 2 has
   * dropped an advert with another one.
   */
  long learned(MachineEvent.AdvertSeen seen) {
    return settings.version() == 2
        ? settings.advertIntervalNanos()
        : Math.max(seen.intervalNanos(), VrrpTimers.CENTISECOND);
  }

  /** BACKUP from scratch: nobody heard, the full timer. */
  Phase.Backup backup(InstanceState state, long now) {
    long interval = settings.advertIntervalNanos();
    return new Phase.Backup(now + downNanos(state.timerPriority(), interval), interval);
  }

  /** The advert goes first, so that the old master has left before the announcements. */
  InstanceState becomeMaster(InstanceState state, long now, String why, List<Action> out) {
    String cause = Causes.during(state, true, why);
    VrrpState from = state.kind();
    InetAddress before = state.phase() instanceof Phase.Backup backup ? backup.master() : null;
    int beforePriority = state.phase() instanceof Phase.Backup backup ? backup.masterPriority() : 0;
    long delay = settings.garp().delay().toNanos();
    long refresh = settings.garp().refresh().toNanos();
    out.add(new Action.SendAdvert(state.priority().value()));
    out.add(new Action.AddAddresses());
    out.add(new Action.AnnounceAddresses(settings.garp().repeat()));
    out.add(new Action.StateChanged(from, VrrpState.MASTER, cause));
    Phase.Master master =
        new Phase.Master(
            now,
            now + settings.advertIntervalNanos(),
            new Announcements(after(now, delay), VrrpTimers.NONE, after(now, refresh)));
    return decided(state.standingBack(null).in(master), now, cause, before, beforePriority);
  }

  /**
   * MASTER as before the daemon was killed. The advert goes at once. The addresses are announced an
   * interval later, and so not at all where a better router took over meanwhile: it answers the
   * advert, and clients keep its address.
   */
  InstanceState resume(InstanceState state, long now, List<Action> out) {
    String cause = "continues as MASTER after the previous daemon was killed";
    long interval = settings.advertIntervalNanos();
    out.add(new Action.SendAdvert(state.priority().value()));
    out.add(new Action.AddAddresses());
    out.add(new Action.Resumed(cause));
    long refresh = settings.garp().refresh().toNanos();
    // Not a newcomer: it has been MASTER before.
    Phase.Master master =
        new Phase.Master(
            now - downNanos(1, interval),
            now + interval,
            new Announcements(now + interval, VrrpTimers.NONE, after(now, refresh)));
    return decided(state.withoutFaults().standingBack(null).in(master), now, cause, null, 0);
  }

  private static long after(long now, long delay) {
    return delay > 0 ? now + delay : VrrpTimers.NONE;
  }

  InstanceState leaveMaster(
      InstanceState state, Phase next, String why, long now, List<Action> out) {
    String cause = next instanceof Phase.Fault ? why : Causes.during(state, false, why);
    if (next instanceof Phase.Fault) {
      out.add(new Action.SendAdvert(0));
    }
    out.add(new Action.DropAnnouncements());
    out.add(new Action.RemoveAddresses());
    out.add(new Action.StateChanged(VrrpState.MASTER, next.kind(), cause));
    InetAddress other = next instanceof Phase.Backup backup ? backup.master() : null;
    int priority = next instanceof Phase.Backup backup ? backup.masterPriority() : 0;
    InstanceState left = state.standsBack() ? state : state.standingBack(null);
    return decided(left.in(next), now, cause, other, priority);
  }

  /** Takes note of why the state is what it is now. */
  static InstanceState decided(
      InstanceState state, long now, String cause, @Nullable InetAddress other, int otherPriority) {
    return state.because(
        new Decision(
            now,
            state.kind(),
            cause,
            state.effectivePriority(),
            state.priority().describe(),
            other,
            otherPriority));
  }
}
