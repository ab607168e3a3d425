package dev.sluice.daemon.plane;

import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.plane.ipvs.IpvsNetlinkClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the settings of the kernel's IPVS that {@code ipvsadm --set} or a sysctl has changed. The
 * eBPF plane takes its values from {@code lvs_settings} alone, so it would lose these.
 */
public final class KernelIpvsSettings {
  /** The sysctls that the eBPF plane implements with the kernel's default, and that default. */
  private static final List<LvsSetting> DEFAULTS =
      List.of(
          new LvsSetting("am_droprate", 10),
          new LvsSetting("cache_bypass", 0),
          new LvsSetting("conn_reuse_mode", 1),
          new LvsSetting("drop_entry", 0),
          new LvsSetting("drop_packet", 0),
          new LvsSetting("expire_quiescent_template", 0),
          new LvsSetting("lblc_expiration", 86_400),
          new LvsSetting("lblcr_expiration", 86_400),
          new LvsSetting("nat_icmp_send", 0),
          new LvsSetting("pmtu_disc", 1),
          new LvsSetting("schedule_icmp", 0),
          new LvsSetting("secure_tcp", 0),
          new LvsSetting("sloppy_sctp", 0),
          new LvsSetting("sloppy_tcp", 0));

  private KernelIpvsSettings() {}

  /** Returns the changed settings, named as in {@code lvs_settings}. Does not load the module. */
  public static List<LvsSetting> changed() {
    if (!Files.exists(Path.of("/proc/net/ip_vs"))) {
      return List.of();
    }
    var all = new ArrayList<LvsSetting>();
    try (IpvsNetlinkClient kernel = IpvsNetlinkClient.open()) {
      all.addAll(settings(kernel.timeouts()));
      all.removeAll(settings(Timeouts.IPVS_DEFAULTS));
    } catch (SyscallException _) {
      // Only root may read the timeouts, and doctor reports the missing capability.
    }
    for (LvsSetting kernelDefault : DEFAULTS) {
      Sysctl.read("net.ipv4.vs." + kernelDefault.name())
          .filter(value -> value.matches("\\d{1,9}"))
          .map(value -> new LvsSetting(kernelDefault.name(), Integer.parseInt(value)))
          .filter(setting -> !setting.equals(kernelDefault))
          .ifPresent(all::add);
    }
    return all;
  }

  private static List<LvsSetting> settings(Timeouts timeouts) {
    return List.of(
        new LvsSetting("timeout_tcp", timeouts.tcp()),
        new LvsSetting("timeout_tcpfin", timeouts.tcpFin()),
        new LvsSetting("timeout_udp", timeouts.udp()));
  }
}
