package dev.sluice.vrrp.driver.device;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;

/**
 * Implements {@code disable_local_igmp}: sets the sysctl that stops the kernel from sending IGMP
 * reports for 224.0.0.0/24, the range of the VRRP multicast group. Switches flood that range anyway
 * (RFC 4541, 2.1.2). {@code VrrpEventLoop} calls this class for each configuration and at shutdown.
 */
public final class LocalIgmpReportSysctl {
  private static final String REPORTS_SYSCTL = "net.ipv4.igmp_link_local_mcast_reports";

  private LocalIgmpReportSysctl() {}

  /**
   * Turns the reports off, or restores the host's original setting. Reports must be turned off
   * before a socket joins a group.
   *
   * @throws SyscallException for a transient error, after which the call can be repeated
   */
  public static void setDisabled(boolean disabled, VrrpListener listener) {
    try {
      if (disabled) {
        TemporarySysctls.set(REPORTS_SYSCTL, "0");
      } else {
        TemporarySysctls.revert(REPORTS_SYSCTL);
      }
    } catch (SyscallException e) {
      if (e.isTransient()) {
        throw e;
      }
      listener.on(new VrrpEvent.Warning("", "disable_local_igmp has no effect: " + e.getMessage()));
    }
  }
}
