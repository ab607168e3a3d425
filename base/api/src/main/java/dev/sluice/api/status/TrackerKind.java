package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** What a VRRP instance tracks. */
public enum TrackerKind implements OpenEnum {
  SCRIPT,
  INTERFACE,
  FILE,
  PROCESS,
  PROGRAM,
  BFD,
  PLANE,
  UNRECOGNIZED
}
