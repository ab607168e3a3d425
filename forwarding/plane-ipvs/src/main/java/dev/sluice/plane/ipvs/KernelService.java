package dev.sluice.plane.ipvs;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import org.jspecify.annotations.Nullable;

/**
 * A virtual service as the kernel has it, without its servers.
 *
 * @param scheduler {@code none}: it has none
 * @param flags IP_VS_SVC_F_* of linux/ip_vs.h, without the kernel's own HASHED
 * @param timeoutSeconds of persistence
 * @param clientPrefix clients that agree in so many leading bits are one; all bits without
 *     persistence
 * @param engine of persistence; null: none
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

  /** What the kernel lists when it has this service. */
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
