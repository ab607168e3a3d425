package dev.sluice.sim.cluster;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HostFault;
import dev.sluice.linux.Diagnosis;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reports faults of routes and addresses, which the simulated kernel does not have. */
public final class MachineFaults {
  private MachineFaults() {}

  /** Replaces the faults of a machine by one that these services have. */
  public static void report(
      SimulatedHost host, HostFault.Kind kind, VirtualServer.Key... services) {
    report(host, new HostFault(kind, Diagnosis.of(kind.name())), services);
  }

  /** The same for any fault. */
  public static void report(SimulatedHost host, HostFault fault, VirtualServer.Key... services) {
    Objects.requireNonNull(host.daemon())
        .director
        .send(
            new DirectorInput.HostFaults(
                Stream.of(services).collect(Collectors.toMap(key -> key, _ -> fault))));
  }
}
