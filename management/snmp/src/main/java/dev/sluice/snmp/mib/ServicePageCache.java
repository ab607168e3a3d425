package dev.sluice.snmp.mib;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.snmp.subject.SnmpDataSource;
import dev.sluice.snmp.subject.SnmpDataSource.Service;
import dev.sluice.snmp.subject.SnmpDataSource.ServiceState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the runtime state of services for SNMP, one page of consecutive services at a time. A walk
 * visits services in order, so the current page usually has the next service. The daemon's core
 * thread, which supplies the data, is thus interrupted rarely and briefly. The counts of persistent
 * clients are cached too. Only the thread {@code sluice-snmp} uses this class.
 */
public final class ServicePageCache {
  /** The number of services and servers at which a page is full. */
  private static final int PAGE_SIZE = 500;

  private final SnmpDataSource dataSource;
  private final LongSupplier clock;
  private Map<VirtualServer.Key, ServiceState> page = Map.of();
  private Set<VirtualServer.Key> keys = Set.of();
  private long readNanos;
  private @Nullable Map<VirtualServer.Key, Map<RealKey, Long>> clients;
  private long countedNanos;

  /** Creates an empty cache. */
  public ServicePageCache(SnmpDataSource dataSource, LongSupplier clock) {
    this.dataSource = dataSource;
    this.clock = clock;
  }

  /**
   * Returns the state of a service, or null if the service is not running.
   *
   * @param maxAge the maximum age of a cached state
   */
  @Nullable ServiceState of(List<Service> all, int serviceIndex, Duration maxAge) {
    VirtualServer.Key key = all.get(serviceIndex).key();
    if (clock.getAsLong() - readNanos > maxAge.toNanos() || !keys.contains(key)) {
      read(all, serviceIndex);
    }
    return page.get(key);
  }

  /** Invalidates the page if it was read before the given time. */
  public void invalidateIfReadBefore(long nanos) {
    if (readNanos - nanos <= 0) {
      keys = Set.of();
    }
  }

  /**
   * Returns the number of a real server's persistent clients.
   *
   * @param maxAge the maximum age of a cached count
   */
  long persistentClientCount(VirtualServer.Key service, RealKey real, Duration maxAge) {
    if (clients == null || clock.getAsLong() - countedNanos > maxAge.toNanos()) {
      clients = dataSource.persistentClients();
      countedNanos = clock.getAsLong();
    }
    return clients.getOrDefault(service, Map.of()).getOrDefault(real, 0L);
  }

  /** Invalidates the page, and then calls {@link SnmpDataSource#setWeight}. */
  @Nullable String setWeight(VirtualServer.Key service, RealKey real, int weight, boolean tryOnly) {
    keys = Set.of();
    return dataSource.setWeight(service, real, weight, tryOnly);
  }

  SnmpDataSource dataSource() {
    return dataSource;
  }

  private void read(List<Service> all, int serviceIndex) {
    var wanted = new ArrayList<VirtualServer.Key>();
    int size = 0;
    for (int i = serviceIndex; i < all.size() && size < PAGE_SIZE; i++) {
      wanted.add(all.get(i).key());
      size += 1 + all.get(i).servers();
    }
    long nanos = clock.getAsLong();
    page = dataSource.services(wanted);
    keys = Set.copyOf(wanted);
    readNanos = nanos;
  }
}
