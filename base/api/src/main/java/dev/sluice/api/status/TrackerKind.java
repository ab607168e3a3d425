package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * The kind of object that a VRRP instance monitors. A failed tracker changes the instance's
 * priority or puts it into FAULT. {@code PLANE} stands for the director's own data plane.
 */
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
