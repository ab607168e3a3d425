package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * The state of a BFD (Bidirectional Forwarding Detection) session, as defined in RFC 5880 section
 * 4.1.
 */
public enum SessionState implements OpenEnum {
  ADMIN_DOWN,
  DOWN,
  INIT,
  UP,
  UNRECOGNIZED
}
