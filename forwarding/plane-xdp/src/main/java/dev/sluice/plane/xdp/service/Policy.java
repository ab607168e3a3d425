package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.plane.xdp.options.Compatibility;

/** The {@code enum policy} of include/types.h with its flags: how the programs choose a server. */
public final class Policy {
  static final int SEQUENCE = 0;
  public static final int RR = 1;
  public static final int WRR = 2;
  public static final int LC = 3;
  public static final int WLC = 4;
  public static final int SED = 5;
  public static final int NQ = 6;
  public static final int FO = 7;
  public static final int OVF = 8;
  public static final int TWOS = 9;
  public static final int SH = 10;
  public static final int DH = 11;
  public static final int MH = 12;
  public static final int LBLC = 13;
  public static final int LBLCR = 14;

  public static final int MASK = 0xff;
  public static final int FALLBACK = 0x100;
  public static final int PORT = 0x200;
  public static final int ALL_LOAD = 0x400;
  public static final int REPEATS = 0x800;

  private Policy() {}

  /** For a scheduler that looks at the servers when it chooses. */
  static int of(SchedulerKind kind, Scheduling flags, Protocol protocol, Compatibility like) {
    int fallback = flags.fallback() ? FALLBACK : 0;
    int port = flags.port() ? PORT : 0;
    int load = protocol != Protocol.UDP || like.udpIsInactive() ? 0 : ALL_LOAD;
    return switch (kind) {
      case RR -> RR;
      case WRR -> WRR;
      case LC -> LC | load;
      case WLC -> WLC | load;
      case SED -> SED | load;
      case NQ -> NQ | load;
      case FO -> FO;
      case OVF -> OVF | load;
      case LBLC -> LBLC | load;
      case LBLCR -> LBLCR | load;
      case TWOS -> TWOS;
      case SH -> SH | fallback | port;
      case DH -> DH;
      case MH -> MH | fallback | port;
      case MAGLEV -> MH | FALLBACK | port;
    };
  }
}
