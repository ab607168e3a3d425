package dev.sluice.vrrp.driver;

import dev.sluice.config.model.global.GlobalDefs.ChildProcess;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.process.RealTime;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;

/** Puts the VRRP thread into the real-time class where that is permitted. */
final class ThreadPriority {
  /** Above ordinary threads, below the kernel's own. */
  private static final int PRIORITY = 10;

  private ThreadPriority() {}

  /** Applies the configured priorities: {@code vrrp_rt_priority} and its like. */
  static void apply(ChildProcess wanted, VrrpListener listener) {
    try {
      if (wanted.realTime() > 0 && !RealTime.isSafe()) {
        refused(
            "vrrp_rt_priority",
            "a second CPU, because a real-time thread could freeze a machine that has only one",
            listener);
      } else if (wanted.realTime() > 0 && !RealTime.roundRobin(wanted.realTime())) {
        refused("vrrp_rt_priority", "CAP_SYS_NICE", listener);
      }
      if (wanted.noSwap() && !RealTime.lockMemory()) {
        refused("vrrp_no_swap", "CAP_IPC_LOCK", listener);
      }
      if (!wanted.cpus().isEmpty()) {
        RealTime.affinity(wanted.cpus());
      }
    } catch (SyscallException e) {
      listener.on(new VrrpEvent.Warning("", String.valueOf(e.getMessage())));
    }
  }

  private static void refused(String keyword, String need, VrrpListener listener) {
    listener.on(new VrrpEvent.Warning("", keyword + " has no effect: it needs " + need));
  }

  /**
   * Returns whether it is real-time now; if that is refused, the listener hears what that means.
   */
  static boolean realTime(VrrpListener listener) {
    try {
      if (!RealTime.isSafe()) {
        if (!RealTime.lowestNice()) {
          listener.on(
              new VrrpEvent.Warning(
                  "",
                  "the VRRP thread runs without raised priority (needs CAP_SYS_NICE): on a busy"
                      + " machine adverts may be late"));
        }
        return false;
      }
      RealTime.timerSlack(1);
      if (RealTime.roundRobin(PRIORITY)) {
        return true;
      }
      listener.on(
          new VrrpEvent.Warning(
              "",
              "the VRRP thread runs without real-time priority (needs CAP_SYS_NICE or an rtprio"
                  + " limit): on a busy machine adverts may be late"));
    } catch (SyscallException e) {
      listener.on(
          new VrrpEvent.Warning("", e.getMessage() + ": on a busy machine adverts may be late"));
    }
    return false;
  }
}
