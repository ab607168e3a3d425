package dev.sluice.snmp.mib;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.snmp.subject.Subject;
import dev.sluice.snmp.subject.Subject.Service;
import dev.sluice.snmp.subject.Subject.ServiceState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The states of services, read a page at a time. A walk asks for one after the other, so the page
 * that was read last mostly has the next one, and the core thread is asked seldom and briefly.
 */
public final class ServicePages {
  /** Services and servers of a page. */
  private static final int PAGE = 500;

  private final Subject subject;
  private final LongSupplier clock;
  private Map<VirtualServer.Key, ServiceState> page = Map.of();
  private Set<VirtualServer.Key> keys = Set.of();
  private long readNanos;
  private @Nullable Map<VirtualServer.Key, Map<RealKey, Long>> clients;
  private long countedNanos;

  /** Reads nothing yet. */
  public ServicePages(Subject subject, LongSupplier clock) {
    this.subject = subject;
    this.clock = clock;
  }

  /**
   * The state of a service; null: it does not run.
   *
   * @param age the state may be as old as that
   */
  @Nullable ServiceState of(List<Service> all, int place, Duration age) {
    VirtualServer.Key key = all.get(place).key();
    if (clock.getAsLong() - readNanos > age.toNanos() || !keys.contains(key)) {
      read(all, place);
    }
    return page.get(key);
  }

  /** Has what was read before this time read again. */
  public void forgetBefore(long nanos) {
    if (readNanos - nanos <= 0) {
      keys = Set.of();
    }
  }

  /**
   * The persistent clients of a real server.
   *
   * @param age the count may be as old as that
   */
  long persistent(VirtualServer.Key service, RealKey real, Duration age) {
    if (clients == null || clock.getAsLong() - countedNanos > age.toNanos()) {
      clients = subject.persistentClients();
      countedNanos = clock.getAsLong();
    }
    return clients.getOrDefault(service, Map.of()).getOrDefault(real, 0L);
  }

  /** As {@link Subject#weight}. */
  @Nullable String weight(VirtualServer.Key service, RealKey real, int weight, boolean tryOnly) {
    keys = Set.of();
    return subject.weight(service, real, weight, tryOnly);
  }

  Subject subject() {
    return subject;
  }

  private void read(List<Service> all, int place) {
    var wanted = new ArrayList<VirtualServer.Key>();
    int size = 0;
    for (int i = place; i < all.size() && size < PAGE; i++) {
      wanted.add(all.get(i).key());
      size += 1 + all.get(i).servers();
    }
    long nanos = clock.getAsLong();
    page = subject.services(wanted);
    keys = Set.copyOf(wanted);
    readNanos = nanos;
  }
}
