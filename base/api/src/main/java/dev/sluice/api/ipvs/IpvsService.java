package dev.sluice.api.ipvs;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a virtual service, as {@code ipvsadm} gives and lists them.
 *
 * @param scheduler the scheduler's name; with {@code none}, no connection is scheduled
 * @param flags the scheduler's flags: 1 is {@code flag-1} (fallback), 2 is {@code flag-2} (port),
 *     and 4 is {@code flag-3}
 * @param persistentSeconds the persistence timeout; 0 if the service is not persistent
 * @param clientPrefix the prefix length by which persistence groups clients
 * @param engine the persistence engine; null if persistence uses the client's address
 * @param onePacket whether every datagram is scheduled on its own
 * @param localAddresses the source addresses that servers see with full NAT; null if none is set
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record IpvsService(
    IpvsKey key,
    String scheduler,
    int flags,
    long persistentSeconds,
    int clientPrefix,
    @Nullable String engine,
    boolean onePacket,
    @Nullable List<String> localAddresses) {
  /** Creates a service without local addresses. */
  public IpvsService(
      IpvsKey key,
      String scheduler,
      int flags,
      long persistentSeconds,
      int clientPrefix,
      @Nullable String engine,
      boolean onePacket) {
    this(key, scheduler, flags, persistentSeconds, clientPrefix, engine, onePacket, null);
  }

  /** Returns a copy with these local addresses. */
  public IpvsService withLocalAddresses(List<String> local) {
    return new IpvsService(
        key,
        scheduler,
        flags,
        persistentSeconds,
        clientPrefix,
        engine,
        onePacket,
        local.isEmpty() ? null : List.copyOf(local));
  }

  /** Returns the local addresses, or an empty list if none is set. */
  public List<String> localAddressesOrEmpty() {
    return localAddresses == null ? List.of() : localAddresses;
  }

  /**
   * The scheduler flag {@code flag-1}: if the hash selects an unavailable server, another server is
   * chosen instead of refusing the client.
   */
  public static final int FALLBACK = 1;

  /** The scheduler flag {@code flag-2}: the hash includes the client's port. */
  public static final int PORT = 2;

  /** The scheduler flag {@code flag-3}. */
  public static final int THIRD = 4;
}
