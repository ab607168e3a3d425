package dev.sluice.vrrp.driver.device;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;

/**
 * {@code disable_local_igmp}: the kernel sends no IGMP reports for 224.0.0.0/24, which switches
 * flood anyway (RFC 4541, 2.1.2).
 */
public final class LocalIgmp {
  private static final String REPORTS = "net.ipv4.igmp_link_local_mcast_reports";

  private LocalIgmp() {}

  /** Turns the reports off, before a socket joins a group; or restores the machine's setting. */
  public static void disable(boolean disabled, VrrpListener listener) {
    try {
      if (disabled) {
        TemporarySysctls.borrow(REPORTS, "0");
      } else {
        TemporarySysctls.giveBack(REPORTS);
      }
    } catch (SyscallException e) {
      listener.on(new VrrpEvent.Warning("", "disable_local_igmp has no effect: " + e.getMessage()));
    }
  }
}
