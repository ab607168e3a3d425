package dev.sluice.snmp.mib;

import dev.sluice.config.model.Configuration;
import dev.sluice.linux.netlink.Link;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.snmp.subject.SnmpDataSource;
import dev.sluice.snmp.subject.SnmpInstanceSetting;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot of the daemon from which the MIB tables read their values. The rows of a table are
 * built on first use, and are cached for the life of the snapshot. The state of services is read
 * separately, through {@link ServicePageCache}, and Set requests are forwarded to the daemon.
 *
 * <p>{@code SnmpSubagent} replaces the snapshot after a second, or after an instance has been
 * changed. Only the thread {@code sluice-snmp} uses it.
 */
public final class MibSnapshot {
  private static final Duration MAX_HEALTH_AGE = Duration.ofSeconds(1);

  private final SnmpDataSource.DaemonSnapshot daemon;
  private final ServicePageCache services;
  private final Map<MibTable<?>, MibTableRows<?>> rows = new HashMap<>();
  private final Map<String, VrrpSnapshot.Instance> instances = new HashMap<>();
  private final Map<String, Link> links = new HashMap<>();
  private boolean outdated;

  /** Wraps a snapshot of the daemon, and indexes its instances and links by name. */
  public MibSnapshot(SnmpDataSource.DaemonSnapshot daemon, ServicePageCache services) {
    this.daemon = daemon;
    this.services = services;
    daemon.vrrp().instances().forEach(i -> instances.put(i.name(), i));
    daemon.links().forEach(link -> links.put(link.name(), link));
  }

  @SuppressWarnings("unchecked") // Each entry was created by the table that is its key.
  <R> MibTableRows<R> rows(MibTable<R> of) {
    MibTableRows<?> known = rows.get(of);
    if (known == null) {
      known = of.rows(this);
      rows.put(of, known);
    }
    return (MibTableRows<R>) known;
  }

  SnmpDataSource.DaemonSnapshot daemon() {
    return daemon;
  }

  Configuration configuration() {
    return daemon.configuration();
  }

  /** Returns the configured {@code router_id}, or the host name if none is configured. */
  public String routerId() {
    String id = configuration().global().routerId();
    return id == null ? daemon.hostName() : id;
  }

  /** Returns the runtime state of an instance, or null if the instance has not started yet. */
  VrrpSnapshot.@Nullable Instance instance(String name) {
    return instances.get(name);
  }

  /**
   * Returns the state of a virtual server with recent health, regardless of the configured
   * statistics interval. Returns null if the service is not running.
   */
  SnmpDataSource.@Nullable ServiceState health(int serviceIndex) {
    return service(serviceIndex, MAX_HEALTH_AGE);
  }

  /**
   * Returns the state of a virtual server, or null if it is not running.
   *
   * @param maxAge the maximum age of a cached state
   */
  SnmpDataSource.@Nullable ServiceState service(int serviceIndex, Duration maxAge) {
    return services.of(daemon.services(), serviceIndex, maxAge);
  }

  /** Returns the number of a real server's persistent clients. */
  long persistentClientCount(int serviceIndex, RealKey real) {
    Duration maxAge = configuration().global().lvs().rsStatisticsInterval();
    return services.persistentClientCount(daemon.services().get(serviceIndex).key(), real, maxAge);
  }

  /**
   * Sets a real server's weight, or with {@code tryOnly} only validates it. Returns the reason for
   * a refusal, or null on success.
   */
  @Nullable String setWeight(int serviceIndex, RealKey real, int weight, boolean tryOnly) {
    return services.setWeight(daemon.services().get(serviceIndex).key(), real, weight, tryOnly);
  }

  /** Changes a VRRP instance. */
  void set(String instance, SnmpInstanceSetting setting) {
    outdated = true;
    services.dataSource().set(instance, setting);
  }

  /** Returns whether a Set request has changed an instance since this snapshot was taken. */
  public boolean outdated() {
    return outdated;
  }

  boolean isMaster(String instance) {
    VrrpSnapshot.Instance found = instance(instance);
    return found != null && found.state() == VrrpState.MASTER;
  }

  /** Returns the interface with this name, or null if there is none. */
  @Nullable Link link(@Nullable String name) {
    return name == null ? null : links.get(name);
  }

  /**
   * Returns the state of a tracked object as an instance reports it, or null if no instance tracks
   * the object.
   */
  VrrpSnapshot.@Nullable Tracker tracker(Source source, String name) {
    return daemon.vrrp().instances().stream()
        .map(VrrpSnapshot.Instance::trackers)
        .flatMap(List::stream)
        .filter(tracker -> tracker.source() == source && tracker.name().equals(name))
        .findFirst()
        .orElse(null);
  }
}
