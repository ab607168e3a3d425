package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** How much of the daemon stays in memory when the machine runs short of it. */
public enum MemoryProtection implements OpenEnum {
  /** Nothing, because of {@code vrrp_no_swap off}, or because neither VRRP nor BFD runs. */
  OFF,
  /** Nothing, because the daemon may not lock its memory. */
  FORBIDDEN,
  /** The program's files, because the daemon's data has outgrown the default limit. */
  PROGRAM,
  ALL,
  UNRECOGNIZED
}
