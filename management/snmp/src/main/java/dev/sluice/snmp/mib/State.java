package dev.sluice.snmp.mib;

import dev.sluice.config.model.Configuration;
import dev.sluice.linux.netlink.Link;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.snmp.subject.Setting;
import dev.sluice.snmp.subject.Subject;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The daemon at one moment, as the tables need it. Their rows are made when somebody asks. */
public final class State {
  private static final Duration HEALTH_AGE = Duration.ofSeconds(1);

  private final Subject.Situation now;
  private final ServicePages services;
  private final Map<Table<?>, Rows<?>> rows = new HashMap<>();
  private final Map<String, VrrpSnapshot.Instance> instances = new HashMap<>();
  private final Map<String, Link> links = new HashMap<>();
  private boolean outdated;

  /** The state of this moment. */
  public State(Subject.Situation now, ServicePages services) {
    this.now = now;
    this.services = services;
    now.vrrp().instances().forEach(i -> instances.put(i.name(), i));
    now.links().forEach(link -> links.put(link.name(), link));
  }

  @SuppressWarnings("unchecked") // a table's rows are put there by itself
  <R> Rows<R> rows(Table<R> of) {
    Rows<?> known = rows.get(of);
    if (known == null) {
      known = of.rows(this);
      rows.put(of, known);
    }
    return (Rows<R>) known;
  }

  Subject.Situation now() {
    return now;
  }

  Configuration configuration() {
    return now.configuration();
  }

  /** The name that the director calls itself. */
  public String routerId() {
    String id = configuration().global().routerId();
    return id == null ? now.hostName() : id;
  }

  /** A running instance; null: it does not run yet. */
  VrrpSnapshot.@Nullable Instance instance(String name) {
    return instances.get(name);
  }

  /** Who is up in a virtual server, however old counters may be; null: it does not run. */
  Subject.@Nullable ServiceState health(int place) {
    return service(place, HEALTH_AGE);
  }

  /**
   * The state of a virtual server; null: it does not run.
   *
   * @param age it may be as old as that
   */
  Subject.@Nullable ServiceState service(int place, Duration age) {
    return services.of(now.services(), place, age);
  }

  /** The persistent clients of a real server. */
  long persistent(int place, RealKey real) {
    Duration age = configuration().global().lvs().rsStatisticsInterval();
    return services.persistent(now.services().get(place).key(), real, age);
  }

  /** Gives a real server another weight, or only tries; returns why not, null: it has it. */
  @Nullable String weight(int place, RealKey real, int weight, boolean tryOnly) {
    return services.weight(now.services().get(place).key(), real, weight, tryOnly);
  }

  /** Changes a VRRP instance. */
  void set(String instance, Setting setting) {
    outdated = true;
    services.subject().set(instance, setting);
  }

  /** Whether something was set since this moment. */
  public boolean outdated() {
    return outdated;
  }

  boolean isMaster(String instance) {
    VrrpSnapshot.Instance found = instance(instance);
    return found != null && found.state() == VrrpState.MASTER;
  }

  /** The interface of this name; null: there is none. */
  @Nullable Link link(@Nullable String name) {
    return name == null ? null : links.get(name);
  }

  /** What instances say of an object that they track; null: none does. */
  VrrpSnapshot.@Nullable Tracker tracker(Source source, String name) {
    return now.vrrp().instances().stream()
        .map(VrrpSnapshot.Instance::trackers)
        .flatMap(List::stream)
        .filter(tracker -> tracker.source() == source && tracker.name().equals(name))
        .findFirst()
        .orElse(null);
  }
}
