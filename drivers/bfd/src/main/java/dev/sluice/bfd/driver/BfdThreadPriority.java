package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdListener;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.process.RealTime;

/** Puts the BFD thread into the real-time class where that is permitted. */
final class BfdThreadPriority {
  /** The priority is above that of VRRP, whose intervals are longer. */
  private static final int PRIORITY = 11;

  private BfdThreadPriority() {}

  /**
   * Returns whether it is real-time now; if that is refused, the listener hears what that means.
   */
  static boolean realTime(BfdListener listener) {
    String reason = "it needs CAP_SYS_NICE or an rtprio limit";
    try {
      if (!RealTime.isSafe()) {
        if (!RealTime.lowestNice()) {
          listener.on(
              new BfdEvent.Warning(
                  "the BFD thread runs without raised priority (it needs CAP_SYS_NICE): on a busy"
                      + " machine peers may declare us down"));
        }
        return false;
      }
      RealTime.timerSlack(1);
      if (RealTime.roundRobin(PRIORITY)) {
        return true;
      }
    } catch (SyscallException e) {
      reason = String.valueOf(e.getMessage());
    }
    listener.on(
        new BfdEvent.Warning(
            "the BFD thread runs without real-time priority ("
                + reason
                + "): on a busy machine peers may declare us down"));
    return false;
  }
}
