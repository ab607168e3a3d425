package dev.sluice.plane.ipvs;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import org.jspecify.annotations.Nullable;

/**
 * A virtual service as IPVS stores it, without its real servers. The record has only the fields
 * that IPVS knows, so {@code equals} shows whether a service in the kernel matches the desired one.
 *
 * @param scheduler the scheduler's name, or {@code none} if the service has no scheduler
 * @param flags the IP_VS_SVC_F_* flags of linux/ip_vs.h, without HASHED, which the kernel sets
 *     itself
 * @param timeoutSeconds the persistence timeout
 * @param clientPrefix the prefix length by which persistence groups clients; the full address
 *     length without persistence
 * @param engine the persistence engine, or null if there is none
 */
public record KernelService(
    VirtualServer.Key key,
    String scheduler,
    int flags,
    long timeoutSeconds,
    int clientPrefix,
    @Nullable String engine) {
  /** Clients stay with their server. */
  public static final int PERSISTENT = 1;

  /** Each datagram is scheduled. */
  public static final int ONE_PACKET = 4;

  /** The scheduler's first flag: {@code sh-fallback}, {@code mh-fallback}. */
  public static final int FALLBACK = 8;

  /** Its second one: {@code sh-port}, {@code mh-port}. */
  public static final int PORT = 0x10;

  /** A service in the kernel's list. */
  public record Listed(KernelService service, KernelStats stats) {}

  /** Converts a desired service into the form in which the kernel would list it. */
  static KernelService of(ServiceTable.Service s) {
    ServiceTable.Persistence persistence = s.persistence();
    boolean persistent = persistence.timeoutSeconds() > 0;
    int flags =
        (persistent ? PERSISTENT : 0)
            | (s.features().onePacket() ? ONE_PACKET : 0)
            | (s.scheduling().fallback() ? FALLBACK : 0)
            | (s.scheduling().port() ? PORT : 0);
    return new KernelService(
        s.key(),
        s.scheduler(),
        flags,
        persistence.timeoutSeconds(),
        persistent ? persistence.clientPrefix() : Addresses.width(s.key().address()),
        s.features().engine());
  }
}
