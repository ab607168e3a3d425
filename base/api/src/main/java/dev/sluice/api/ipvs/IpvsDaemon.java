package dev.sluice.api.ipvs;

import io.avaje.jsonb.Json;

/**
 * A synchronisation daemon of IPVS's, as {@code --start-daemon} asks for it.
 *
 * @param interfaceName by which the other director is reached
 * @param syncId 0 to 255
 * @param maxLength of a message; 0: as IPVS has it
 * @param group a multicast address
 * @param ttl of what a master sends
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record IpvsDaemon(
    Role role, String interfaceName, int syncId, int maxLength, String group, int port, int ttl) {
  /** Whether it sends connections, or receives them. */
  public enum Role {
    MASTER,
    BACKUP
  }
}
