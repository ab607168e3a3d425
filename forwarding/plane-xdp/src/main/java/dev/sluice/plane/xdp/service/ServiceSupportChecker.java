package dev.sluice.plane.xdp.service;

import dev.sluice.lvs.DataPlane.Unsupported;
import dev.sluice.lvs.EbpfServiceRules;
import dev.sluice.lvs.ServiceTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds the services that the eBPF data plane cannot implement, by the {@link EbpfServiceRules}.
 *
 * <p>{@code XdpPlane} checks every service table on the core thread, and leaves the unsupported
 * services out. An instance remembers the previous table, so that unchanged services are not
 * checked again.
 */
public final class ServiceSupportChecker {
  /**
   * The services of the previous table by position, with null in place of each unsupported service.
   */
  private ServiceTable.@Nullable Service[] lastSupported = new ServiceTable.Service[0];

  /**
   * Returns the unsupported services of a table. A service that was supported in the previous table
   * and has not changed is skipped.
   */
  @SuppressWarnings("ReferenceEquality") // An unchanged service is the same object.
  public List<Unsupported> check(ServiceTable table) {
    List<Unsupported> result = new ArrayList<>();
    ServiceTable.@Nullable Service[] supported =
        table.services().toArray(ServiceTable.Service[]::new);
    for (int i = 0; i < supported.length; i++) {
      ServiceTable.Service service = table.services().get(i);
      Optional<Unsupported> problem =
          i < lastSupported.length && lastSupported[i] == service
              ? Optional.empty()
              : EbpfServiceRules.check(service);
      if (problem.isPresent()) {
        result.add(problem.get());
        supported[i] = null;
      }
    }
    lastSupported = supported;
    return List.copyOf(result);
  }
}
