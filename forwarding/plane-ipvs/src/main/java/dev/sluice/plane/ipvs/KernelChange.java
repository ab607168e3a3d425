package dev.sluice.plane.ipvs;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ForwardingPlane.Labels;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One request that changes the kernel's IPVS. The errnos are those of ip_vs_genl_set_cmd: ESRCH
 * where the service is missing, and what each says.
 */
public sealed interface KernelChange {
  /** EEXIST; ENOENT: no such scheduler or engine. */
  record AddService(KernelService service) implements KernelChange {}

  /** ENOENT: no such scheduler or engine. */
  record EditService(KernelService service) implements KernelChange {}

  /** With its servers. */
  record DeleteService(VirtualServer.Key service) implements KernelChange {}

  /**
   * EEXIST; ERANGE: weight or thresholds; EINVAL: no unicast address, or one of the other family
   * without a tunnel or while a sync daemon runs.
   */
  record AddServer(VirtualServer.Key service, KernelServer server) implements KernelChange {}

  /** ENOENT: no such server; ERANGE. */
  record EditServer(VirtualServer.Key service, KernelServer server) implements KernelChange {}

  /** ENOENT: no such server. */
  record DeleteServer(VirtualServer.Key service, RealKey server) implements KernelChange {}

  /**
   * Sets statistics to zero.
   *
   * @param service null: all
   */
  record Zero(VirtualServer.@Nullable Key service) implements KernelChange {}

  /** Deletes all services, whoever made them. */
  record Flush() implements KernelChange {}

  /** A field that is 0 stays as it is. */
  record SetTimeouts(ServiceTable.Timeouts timeouts) implements KernelChange {}

  /** EEXIST: one of this role runs; ENODEV: no such interface. */
  record StartDaemon(KernelSyncDaemon daemon) implements KernelChange {}

  /** ESRCH: none of this role runs. */
  record StopDaemon(KernelSyncDaemon.Role role) implements KernelChange {}

  /** What it asks for, in the operator's words. */
  default String attempt(Labels labels) {
    return switch (this) {
      case AddService c -> "add " + labels.of(c.service().key());
      case EditService c -> "change " + labels.of(c.service().key());
      case DeleteService c -> "remove " + labels.of(c.service());
      case AddServer c ->
          "add " + labels.of(c.service(), c.server().key()) + " to " + labels.of(c.service());
      case EditServer c ->
          "change " + labels.of(c.service(), c.server().key()) + " of " + labels.of(c.service());
      case DeleteServer c ->
          "remove " + labels.of(c.service(), c.server()) + " from " + labels.of(c.service());
      case Zero c -> "zero the counters of " + (c.service() == null ? "IPVS" : c.service());
      case Flush _ -> "clear the table of IPVS";
      case SetTimeouts _ -> "set the timeouts of IPVS";
      case StartDaemon c ->
          "start " + name(c.daemon().role()) + " on " + c.daemon().interfaceName();
      case StopDaemon c -> "stop " + name(c.role());
    };
  }

  private static String name(KernelSyncDaemon.Role role) {
    return "the " + role.name().toLowerCase(Locale.ROOT) + " sync daemon";
  }
}
