package dev.sluice.plane.ipvs;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * The settings of an IPVS sync daemon, the kernel thread that replicates IPVS connections between
 * directors by multicast. The kernel can run one as sender (master) and one as receiver (backup).
 * If the length, group, port or TTL is 0 or null, the kernel uses its default.
 *
 * @param interfaceName the interface through which the other director is reached
 * @param syncId the ID that separates sync groups, from 0 to 255
 * @param maxLength the maximum length of a message in bytes
 * @param group the multicast address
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
