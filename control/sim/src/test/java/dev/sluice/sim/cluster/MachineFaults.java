package dev.sluice.sim.cluster;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.MachineFault;
import dev.sluice.linux.Diagnosis;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reports faults of routes and addresses, which the simulated kernel does not have. */
public final class MachineFaults {
  private MachineFaults() {}

  /** Replaces the faults of a machine by one that these services have. */
  public static void report(
      Machine machine, MachineFault.Kind kind, VirtualServer.Key... services) {
    report(machine, new MachineFault(kind, Diagnosis.of(kind.name())), services);
  }

  /** The same for any fault. */
  public static void report(Machine machine, MachineFault fault, VirtualServer.Key... services) {
    Objects.requireNonNull(machine.daemon())
        .director
        .send(
            new Input.Obstacles(
                Stream.of(services).collect(Collectors.toMap(key -> key, _ -> fault))));
  }
}
