package dev.sluice.cli.doctor;

import dev.sluice.cli.doctor.HostFacts.IpvsService;
import dev.sluice.cli.doctor.HostFacts.KeepalivedProcess;
import dev.sluice.config.LoadResult;
import dev.sluice.config.TextSanitizer;
import dev.sluice.config.model.Configuration;
import dev.sluice.diagnose.otherdaemons.ConflictingDaemonFinder;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The check of {@code sluice doctor} for competitors on this host: a running keepalived, or
 * services in the kernel's IPVS. A VIP or virtual router ID that sluice's configuration also uses
 * is a failure. {@link HostDoctor} calls it.
 */
final class OtherDaemonsCheck {
  private OtherDaemonsCheck() {}

  /**
   * Returns the findings. If {@code ipvs} is set, the kernel's table is not checked, because it is
   * sluice's own and the daemon reports foreign entries itself.
   */
  static List<DoctorFinding> examine(HostFacts facts, boolean ipvs) {
    List<DoctorFinding> findings = new ArrayList<>();
    Configuration configuration = facts.configuration();
    facts
        .keepalivedProcesses()
        .forEach(router -> findings.add(checkKeepalived(router, configuration)));
    // A keepalived removes its own services when it stops, and until then they serve clients.
    Set<InetAddress> served = new HashSet<>();
    boolean ownersKnown = true;
    for (KeepalivedProcess router : facts.keepalivedProcesses()) {
      LoadResult loaded = router.loaded();
      ownersKnown &= loaded != null;
      if (loaded != null) {
        served.addAll(ConflictingDaemonFinder.vips(loaded.configuration()));
      }
    }
    List<IpvsService> leftOver =
        facts.ipvs().stream().filter(service -> !served.contains(service.address())).toList();
    if (!ipvs && !leftOver.isEmpty()) {
      findings.add(checkKernelIpvs(leftOver, ownersKnown ? configuration : null));
    }
    if (findings.isEmpty()) {
      findings.add(
          DoctorFinding.ok(
              "rivals",
              "no keepalived runs here" + (ipvs ? "" : ", no service in the kernel's IPVS")));
    }
    return findings;
  }

  private static DoctorFinding checkKeepalived(
      KeepalivedProcess router, @Nullable Configuration configuration) {
    String who = "keepalived runs as process " + router.pid();
    String stop = "systemctl disable --now keepalived (or 'kill " + router.pid() + "')";
    LoadResult loaded = router.loaded();
    if (configuration == null) {
      return DoctorFinding.warn("keepalived", who + ": it and sluice must not share a VIP", stop);
    }
    if (loaded == null) {
      return DoctorFinding.warn(
          "keepalived",
          who
              + " with "
              + TextSanitizer.line(router.configFile().toString())
              + ", which is not a readable file",
          stop);
    }
    Set<String> shared = ConflictingDaemonFinder.shared(loaded.configuration(), configuration);
    return shared.isEmpty()
        ? DoctorFinding.ok("keepalived", who + ", with other VIPs and router ids than this file")
        : DoctorFinding.fail(
            "keepalived", who + " with the same " + String.join(", ", shared), stop);
  }

  private static DoctorFinding checkKernelIpvs(
      List<IpvsService> services, @Nullable Configuration configuration) {
    if (configuration != null) {
      Set<InetAddress> vips = ConflictingDaemonFinder.vips(configuration);
      for (IpvsService s : services) {
        if (vips.contains(s.address())) {
          String place = Addresses.endpoint(s.address(), s.port());
          // Do not recommend -C, which removes all other services too. If sluice has replaced
          // ipvsadm, either option would change sluice's own table.
          return DoctorFinding.fail(
              "ip_vs",
              "the kernel's IPVS holds " + place + "/" + s.protocol() + ", a VIP of this file",
              "ipvsadm -D "
                  + option(s.protocol())
                  + " "
                  + place
                  + "; if sluice-compat has replaced ipvsadm on this machine, reboot instead");
        }
      }
    }
    return DoctorFinding.warn(
        "ip_vs",
        "the kernel's IPVS holds "
            + services.size()
            + " service(s); make sure that sluice's configuration has none of them",
        "ipvsadm -Ln");
  }

  private static String option(String protocol) {
    return switch (protocol) {
      case "udp" -> "-u";
      case "sctp" -> "--sctp-service";
      default -> "-t";
    };
  }
}
