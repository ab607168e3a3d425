package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.options.IpvsCompatibility;

/**
 * Encodes a service's scheduler and its options as a value of {@code enum sched_policy} in
 * include/types.h, combined with the flag bits. That value selects the code with which the BPF
 * programs choose a server.
 */
final class SchedulerPolicy {
  private SchedulerPolicy() {}

  /**
   * Returns the policy for a schedule from which the programs choose the server themselves.
   * Precomputed round-robin sequences use {@link Layout#POLICY_SEQUENCE} instead.
   */
  static int encode(
      SchedulerKind kind,
      Scheduling scheduling,
      Protocol protocol,
      IpvsCompatibility compatibility) {
    int fallback = scheduling.fallback() ? Layout.POLICY_FALLBACK : 0;
    int port = scheduling.port() ? Layout.POLICY_PORT : 0;
    // UDP flows have no active state. POLICY_ALL_LOAD makes the load-based schedulers count
    // inactive connections as active, unless IPVS's behavior is configured.
    int allLoad =
        protocol != Protocol.UDP || compatibility.udpIsInactive() ? 0 : Layout.POLICY_ALL_LOAD;
    return switch (kind) {
      case RR -> Layout.POLICY_RR;
      case WRR -> Layout.POLICY_WRR;
      case LC -> Layout.POLICY_LC | allLoad;
      case WLC -> Layout.POLICY_WLC | allLoad;
      case SED -> Layout.POLICY_SED | allLoad;
      case NQ -> Layout.POLICY_NQ | allLoad;
      case FO -> Layout.POLICY_FO;
      case OVF -> Layout.POLICY_OVF | allLoad;
      case LBLC -> Layout.POLICY_LBLC | allLoad;
      case LBLCR -> Layout.POLICY_LBLCR | allLoad;
      case TWOS -> Layout.POLICY_TWOS;
      case SH -> Layout.POLICY_SH | fallback | port;
      case DH -> Layout.POLICY_DH;
      case MH -> Layout.POLICY_MH | fallback | port;
      case MAGLEV -> Layout.POLICY_MH | Layout.POLICY_FALLBACK | port;
    };
  }
}
