package dev.sluice.plane.ipvs;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * One of the kernel's two sync daemons. A length, group, port or TTL that is 0 or null is left to
 * the kernel.
 *
 * @param interfaceName by which the other director is reached
 * @param syncId 0 to 255
 * @param maxLength of a message, in bytes
 * @param group a multicast address
 */
public record KernelSyncDaemon(
    Role role,
    String interfaceName,
    int syncId,
    int maxLength,
    @Nullable InetAddress group,
    int port,
    int ttl) {
  /** Whether it sends connections, or receives them. */
  public enum Role {
    MASTER,
    BACKUP
  }
}
