package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.options.Compatibility;

/**
 * The {@code enum sched_policy} of include/types.h with its flags: how the programs choose a
 * server.
 */
final class Policy {
  private Policy() {}

  /** For a scheduler that looks at the servers when it chooses. */
  static int of(SchedulerKind kind, Scheduling flags, Protocol protocol, Compatibility like) {
    int fallback = flags.fallback() ? Layout.POLICY_FALLBACK : 0;
    int port = flags.port() ? Layout.POLICY_PORT : 0;
    int load = protocol != Protocol.UDP || like.udpIsInactive() ? 0 : Layout.POLICY_ALL_LOAD;
    return switch (kind) {
      case RR -> Layout.POLICY_RR;
      case WRR -> Layout.POLICY_WRR;
      case LC -> Layout.POLICY_LC | load;
      case WLC -> Layout.POLICY_WLC | load;
      case SED -> Layout.POLICY_SED | load;
      case NQ -> Layout.POLICY_NQ | load;
      case FO -> Layout.POLICY_FO;
      case OVF -> Layout.POLICY_OVF | load;
      case LBLC -> Layout.POLICY_LBLC | load;
      case LBLCR -> Layout.POLICY_LBLCR | load;
      case TWOS -> Layout.POLICY_TWOS;
      case SH -> Layout.POLICY_SH | fallback | port;
      case DH -> Layout.POLICY_DH;
      case MH -> Layout.POLICY_MH | fallback | port;
      case MAGLEV -> Layout.POLICY_MH | Layout.POLICY_FALLBACK | port;
    };
  }
}
