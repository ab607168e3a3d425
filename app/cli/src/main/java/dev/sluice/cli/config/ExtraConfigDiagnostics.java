package dev.sluice.cli.config;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.SourcePosition;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.VirtualServerGroup;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.lvs.EbpfServiceRules;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds the diagnostics that {@code sluice check} reports in addition to those of the configuration
 * parser: an empty file, a service that the eBPF data plane refuses, a firewall-mark service
 * without a {@code match} line, a VIP whose program nothing watches, and tracker weights that are
 * too small. The warnings make {@code --strict} fail.
 */
final class ExtraConfigDiagnostics {
  private ExtraConfigDiagnostics() {}

  /**
   * Returns the result with the additional diagnostics.
   *
   * @param ipvs whether the kernel's IPVS forwards, which sees the firewall's marks
   */
  static LoadResult addTo(LoadResult loaded, Path file, boolean ipvs) {
    List<Diagnostic> all = new ArrayList<>(loaded.diagnostics());
    if (all.isEmpty() && loaded.text().blocksWith("", 1).lines().isEmpty()) {
      all.add(
          diagnostic(
              Diagnostic.Severity.INFO, // not a warning, because the package installs an empty file
              "empty-file",
              null,
              "the file is empty, or has only comments",
              "the daemon has no address and no service",
              "check the file's name, or write one with 'sluice init'"));
    }
    for (SelectedService service : loaded.configuration().selectedServices()) {
      String label = markLabel(service, loaded.configuration());
      if (!ipvs && label != null && service.matches().isEmpty()) {
        all.add(
            diagnostic(
                Diagnostic.Severity.WARNING,
                "fwmark-without-match",
                loaded.positions().of("virtual_server " + label).orElse(null),
                "virtual_server " + label + " has no match line",
                "the service gets no traffic, because the eBPF data plane sees packets before"
                    + " the firewall marks them",
                "repeat the firewall's rule as 'match destination ADDRESS port N'; or 'lvs_plane"
                    + " ipvs'"));
      }
    }
    unwatchedProgram(loaded).ifPresent(all::add);
    if (!ipvs) {
      all.addAll(unsupportedServices(loaded));
    }
    // This check loads the file again, which is impossible with a pipe.
    if (Files.isRegularFile(file)) {
      all.addAll(
          ClusterWeightCheck.of(
              loaded,
              name -> ConfigLoader.load(file, ConfigEnvironment.ofDirector(name)).configuration()));
    }
    return new LoadResult(
        loaded.configuration(),
        all,
        loaded.verdict(),
        loaded.positions(),
        loaded.onIpvs(),
        loaded.text());
  }

  /**
   * Without a virtual server, a program on the master must serve the VIPs, unless the master is a
   * router. A router has VIPs on several interfaces, or routes.
   */
  private static Optional<Diagnostic> unwatchedProgram(LoadResult loaded) {
    Configuration file = loaded.configuration();
    List<VrrpInstance> instances =
        file.vrrpInstances().stream().filter(i -> !i.held().addresses().isEmpty()).toList();
    long interfaces =
        instances.stream()
            .flatMap(i -> i.held().addresses().stream().map(i::interfaceOf))
            .distinct()
            .count();
    boolean watches =
        Stream.concat(
                instances.stream().map(VrrpInstance::tracking),
                file.syncGroups().stream().map(VrrpSyncGroup::tracking))
            .flatMap(t -> Stream.of(t.programs(), t.scripts(), t.processes(), t.files()))
            .anyMatch(trackers -> !trackers.isEmpty());
    if (file.hasServices()
        || watches
        || interfaces != 1
        || instances.stream().anyMatch(i -> !i.held().routes().isEmpty())) {
      return Optional.empty();
    }
    String name = instances.getFirst().name();
    return Optional.of(
        diagnostic(
            Diagnostic.Severity.INFO,
            "program-not-tracked",
            loaded.positions().of("vrrp_instance " + name).orElse(null),
            "nothing watches the program that serves the VIP of " + name,
            "if that program fails, the VIP stays on its machine, and clients are refused",
            "add track_program or track_script to the instance, unless this machine only routes"));
  }

  private static List<Diagnostic> unsupportedServices(LoadResult loaded) {
    return ServicePlan.of(loaded.configuration(), true, true).pools().values().stream()
        .flatMap(service -> EbpfServiceRules.check(service).stream())
        .map(refusal ->
            diagnostic(
                Diagnostic.Severity.WARNING,
                "unsupported-service",
                loaded.positions().of("virtual_server " + refusal.service()).orElse(null),
                "virtual_server " + refusal.service() + " is not supported: " + refusal.reason(),
                "nobody is served",
                refusal.remedy()))
        .toList();
  }

  /** Returns the label of a service that a firewall mark selects, or null for any other service. */
  private static @Nullable String markLabel(SelectedService service, Configuration in) {
    return switch (service.selector()) {
      case SelectedService.Selector.Mark(long mark, int _) -> "fwmark " + mark;
      case SelectedService.Selector.Group(String name) ->
          in.lvs().groups().stream()
                  .filter(group -> group.name().equals(name))
                  .flatMap(group -> group.entries().stream())
                  .anyMatch(VirtualServerGroup.Entry.Mark.class::isInstance)
              ? "group " + name
              : null;
    };
  }

  private static Diagnostic diagnostic(
      Diagnostic.Severity severity,
      String code,
      @Nullable SourcePosition at,
      String message,
      String consequence,
      String remedy) {
    return new Diagnostic(severity, code, at, null, message, consequence, remedy, false, List.of());
  }
}
