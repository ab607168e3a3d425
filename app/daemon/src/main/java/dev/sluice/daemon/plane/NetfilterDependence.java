package dev.sluice.daemon.plane;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.daemon.plane.PlaneKindDecision.Kind;
import dev.sluice.diagnose.firewall.AuditedService;
import dev.sluice.diagnose.firewall.Firewall;
import dev.sluice.diagnose.firewall.FirewallAudit;
import dev.sluice.diagnose.host.LiveHostNetworkState;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.plane.ipvs.IpvsPlaneFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether {@code lvs_plane auto} keeps a host on the kernel's IPVS, because its services
 * depend on netfilter. See docs/concepts/ipvs.md#choosing-the-plane.
 *
 * @param lastKind the kind of plane that forwarded last, or null if none has
 * @param storedReason why an earlier daemon kept IPVS, or null if it did not
 * @param comesFromIpvs returns whether the host has forwarded with IPVS before it ran sluice
 * @param audit returns how the services depend on netfilter; it runs the firewall's tools
 */
record NetfilterDependence(
    @Nullable Kind lastKind,
    @Nullable String storedReason,
    BooleanSupplier comesFromIpvs,
    Supplier<Optional<String>> audit) {

  /** Evaluates this host, which may take as long as listing its firewall does. */
  static @Nullable String onThisHost(
      LoadResult file, @Nullable Kind lastKind, @Nullable String storedReason) {
    return new NetfilterDependence(
            lastKind, storedReason, () -> comesFromIpvs(file), () -> audit(file.configuration()))
        .reasonToKeepIpvs(file);
  }

  /** Returns the reason as a clause that can follow "because", or null if eBPF is preferred. */
  @Nullable String reasonToKeepIpvs(LoadResult file) {
    if (lastKind == Kind.XDP || file.firstIpvsLimitation().isPresent()) {
      return null;
    }
    // The firewall is not read again, because it may not be loaded yet after a reboot.
    if (lastKind == Kind.IPVS && storedReason != null) {
      return storedReason;
    }
    Configuration configuration = file.configuration();
    boolean writtenForIpvs =
        configuration.hasServices()
            && configuration.cluster() == null
            && Stream.concat(file.diagnostics().stream(), file.onIpvs().stream())
                .map(Diagnostic::code)
                .noneMatch(LoadResult.IGNORED_BY_IPVS::equals);
    return writtenForIpvs && (lastKind == Kind.IPVS || comesFromIpvs.getAsBoolean())
        ? audit.get().orElse(null)
        : null;
  }

  /**
   * Returns whether {@code ip_vs} is loaded, which it stays when keepalived stops. After a reboot,
   * only the place of the configuration shows where the host comes from.
   */
  private static boolean comesFromIpvs(LoadResult file) {
    return Files.exists(Path.of("/proc/net/ip_vs"))
        || file.text().checksums().keySet().stream().anyMatch(p -> p.startsWith("/etc/keepalived"));
  }

  private static Optional<String> audit(Configuration configuration) {
    ServicePlan plan =
        ServicePlan.of(configuration, /* vrrpEnabled= */ true, /* servicesEnabled= */ true);
    try (var host = new LiveHostNetworkState()) {
      return new FirewallAudit(
              Firewall.read(), configuration, plan.rules(), host, AuditedService.of(plan))
          .dependence()
          .filter(_ -> IpvsPlaneFactory.unavailableReason().isEmpty());
    }
  }
}
