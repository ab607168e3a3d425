package dev.sluice.api.ipvs;

import io.avaje.jsonb.Json;

/**
 * The settings of an IPVS connection sync daemon, as {@code ipvsadm --start-daemon} gives them.
 *
 * @param interfaceName the interface through which the other director is reached
 * @param syncId the sync ID, from 0 to 255
 * @param maxLength the maximum length of a sync message; 0 selects the default of IPVS
 * @param group the multicast address
 * @param ttl the TTL of the messages that a master sends
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record IpvsDaemon(
    Role role, String interfaceName, int syncId, int maxLength, String group, int port, int ttl) {
  /**
   * Whether the sync daemon sends connections ({@code MASTER}) or receives them ({@code BACKUP}).
   */
  public enum Role {
    MASTER,
    BACKUP
  }
}
