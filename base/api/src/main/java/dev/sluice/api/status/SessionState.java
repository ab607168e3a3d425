package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** The state of a BFD session (RFC 5880 4.1). */
public enum SessionState implements OpenEnum {
  ADMIN_DOWN,
  DOWN,
  INIT,
  UP,
  UNRECOGNIZED
}
