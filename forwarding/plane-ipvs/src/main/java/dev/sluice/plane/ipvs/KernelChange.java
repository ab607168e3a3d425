package dev.sluice.plane.ipvs;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ForwardingPlane.Labels;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A request that changes the kernel's IPVS, comparable to one ipvsadm command. {@link
 * IpvsNetlinkClient#change} sends such requests.
 *
 * <p>Each record lists the errnos with which the kernel's {@code ip_vs_genl_set_cmd} can refuse it.
 * In addition, a request for a service that does not exist fails with ESRCH.
 */
public sealed interface KernelChange {
  /**
   * Adds a service. Fails with EEXIST, or with ENOENT if the scheduler or persistence engine does
   * not exist.
   */
  record AddService(KernelService service) implements KernelChange {}

  /** Changes a service. Fails with ENOENT if the scheduler or persistence engine does not exist. */
  record EditService(KernelService service) implements KernelChange {}

  /** Deletes a service together with its servers. */
  record DeleteService(VirtualServer.Key service) implements KernelChange {}

  /**
   * Adds a real server. Fails with EEXIST, or with ERANGE for an invalid weight or threshold. Fails
   * with EINVAL if the address is not unicast, or if it is of the other address family and either
   * there is no tunnel or a sync daemon runs.
   */
  record AddServer(VirtualServer.Key service, KernelServer server) implements KernelChange {}

  /**
   * Changes a real server. Fails with ENOENT if the server does not exist, or with ERANGE for an
   * invalid weight or threshold.
   */
  record EditServer(VirtualServer.Key service, KernelServer server) implements KernelChange {}

  /** Deletes a real server. Fails with ENOENT if the server does not exist. */
  record DeleteServer(VirtualServer.Key service, RealKey server) implements KernelChange {}

  /**
   * Sets statistics to zero.
   *
   * @param service null: all
   */
  record Zero(VirtualServer.@Nullable Key service) implements KernelChange {}

  /** Deletes all services, whoever made them. */
  record Flush() implements KernelChange {}

  /** Sets the idle timeouts. A field that is 0 leaves its timeout unchanged. */
  record SetTimeouts(ServiceTable.Timeouts timeouts) implements KernelChange {}

  /**
   * Starts a sync daemon. Fails with EEXIST if one with this role is running, or with ENODEV if the
   * interface does not exist.
   */
  record StartDaemon(KernelSyncDaemon daemon) implements KernelChange {}

  /** Stops a sync daemon. Fails with ESRCH if none with this role is running. */
  record StopDaemon(KernelSyncDaemon.Role role) implements KernelChange {}

  /** Describes the change for the operator, as a phrase such as "add SERVER to SERVICE". */
  default String describe(Labels labels) {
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
