package dev.sluice.cli.doctor;

import dev.sluice.cli.doctor.HostFacts.IpvsService;
import dev.sluice.cli.doctor.HostFacts.Router;
import dev.sluice.config.LoadResult;
import dev.sluice.config.PlainText;
import dev.sluice.config.model.Configuration;
import dev.sluice.diagnose.otherdaemons.OtherDaemons;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Others on this machine that do the same work: a keepalived, the kernel's IPVS. */
final class OtherDaemonsCheck {
  private OtherDaemonsCheck() {}

  /** With {@code ipvs} the kernel's table is sluice's, whose daemon names the entries of others. */
  static List<Finding> examine(HostFacts facts, boolean ipvs) {
    List<Finding> findings = new ArrayList<>();
    Configuration ours = facts.configuration();
    facts.routers().forEach(router -> findings.add(router(router, ours)));
    if (!ipvs && !facts.ipvs().isEmpty()) {
      findings.add(ipvs(facts.ipvs(), ours));
    }
    if (findings.isEmpty()) {
      findings.add(
          Finding.ok(
              "rivals",
              "no keepalived runs here" + (ipvs ? "" : ", no service in the kernel's IPVS")));
    }
    return findings;
  }

  private static Finding router(Router router, @Nullable Configuration ours) {
    String who = "keepalived runs as process " + router.pid();
    String stop = "systemctl disable --now keepalived (or 'kill " + router.pid() + "')";
    LoadResult loaded = router.loaded();
    if (ours == null) {
      return Finding.warn("keepalived", who + ": it and sluice must not share a VIP", stop);
    }
    if (loaded == null) {
      return Finding.warn(
          "keepalived",
          who
              + " with "
              + PlainText.line(router.configFile().toString())
              + ", which is not a readable file",
          stop);
    }
    Set<String> shared = OtherDaemons.shared(loaded.configuration(), ours);
    return shared.isEmpty()
        ? Finding.ok("keepalived", who + ", with other VIPs and router ids than this file")
        : Finding.fail("keepalived", who + " with the same " + String.join(", ", shared), stop);
  }

  private static Finding ipvs(List<IpvsService> services, @Nullable Configuration ours) {
    if (ours != null) {
      Set<InetAddress> vips = OtherDaemons.vips(ours);
      for (IpvsService s : services) {
        if (vips.contains(s.address())) {
          String place = Addresses.endpoint(s.address(), s.port());
          // Not -C: that takes every other service with it. Where ipvsadm is sluice's, either would
          // change sluice's own table.
          return Finding.fail(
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
    return Finding.warn(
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
