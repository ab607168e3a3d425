package dev.sluice.report.snmp;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.otherdaemons.SnmpOption;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.HostName;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.report.source.BfdSource;
import dev.sluice.report.source.CoreTurns;
import dev.sluice.report.source.IpvsSource;
import dev.sluice.report.source.ServiceFacts;
import dev.sluice.report.source.Version;
import dev.sluice.report.source.VrrpSource;
import dev.sluice.snmp.subject.Setting;
import dev.sluice.snmp.subject.Subject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The running daemon for SNMP's tables. */
public final class SnmpSubject implements Subject {
  private final CoreTurns core;
  private final Supplier<Configuration> configuration;
  private final VrrpSource vrrp;
  private final BfdSource bfd;
  private final ServiceFacts services;
  private final IpvsSource ipvs;
  private final SnmpOption option;
  private final Function<ServiceChanges, ServiceChangesAnswer> changing;
  private final Consumer<Configuration> instances;

  /**
   * Made of the daemon's parts.
   *
   * @param configuration the one in force; asked on the core thread
   * @param option of the command line
   * @param changing makes changes over the configuration file
   * @param instances runs a configuration that differs in its VRRP instances only; called on the
   *     core thread
   */
  public SnmpSubject(
      CoreTurns core,
      Supplier<Configuration> configuration,
      VrrpSource vrrp,
      BfdSource bfd,
      ServiceFacts services,
      IpvsSource ipvs,
      SnmpOption option,
      Function<ServiceChanges, ServiceChangesAnswer> changing,
      Consumer<Configuration> instances) {
    this.core = core;
    this.configuration = configuration;
    this.vrrp = vrrp;
    this.bfd = bfd;
    this.services = services;
    this.ipvs = ipvs;
    this.option = option;
    this.changing = changing;
    this.instances = instances;
  }

  /** What the core thread has to say. */
  private record InForce(Configuration configuration, List<ServicePool> pools) {}

  @Override
  public Situation situation() {
    InForce now =
        core.take(() -> new InForce(configuration.get(), new ArrayList<>(services.view().all())));
    Map<VirtualServer.Key, String> groups = groups(now.configuration);
    try (var netlink = RouteNetlink.open()) {
      return new Situation(
          "sluice " + Version.CURRENT,
          HostName.ofKernel(),
          now.configuration,
          option.over(now.configuration.global().monitoring().snmp()),
          vrrp.snapshot(),
          bfd.snapshot(),
          netlink.links(),
          netlink.addresses(),
          now.pools.stream()
              .map(pool -> new Service(pool.key(), pool.config(), groups.get(pool.key())))
              .toList());
    }
  }

  private static Map<VirtualServer.Key, String> groups(Configuration in) {
    var names = new HashMap<VirtualServer.Key, String>();
    for (SelectedService selected : in.selectedServices()) {
      if (selected.selector() instanceof SelectedService.Selector.Group(String name)) {
        in.keysOf(selected).stream().findFirst().ifPresent(key -> names.put(key, name));
      }
    }
    return names;
  }

  @Override
  public @Nullable String weight(
      VirtualServer.Key service, RealKey real, int weight, boolean tryOnly) {
    ServiceChange change =
        ServiceChange.setWeight(
            service.toString(), Addresses.endpoint(real.address(), real.port()), weight);
    return changing
        .apply(new ServiceChanges(List.of(change), tryOnly, null, "SNMP", true))
        .refused();
  }

  @Override
  public Map<VirtualServer.Key, Map<RealKey, Long>> persistentClients() {
    Map<VirtualServer.Key, Map<RealKey, Long>> templates = ipvs.templates();
    return templates.isEmpty()
        ? Map.of()
        : core.take(() -> ServiceNumbers.byPool(services, templates));
  }

  @Override
  public void set(String instance, Setting setting) {
    boolean _ =
        core.take(() -> {
          vrrp.warn(
              instance,
              "SNMP has set '"
                  + InstanceSettings.words(setting)
                  + "'; it applies until the next reload or start");
          instances.accept(InstanceSettings.with(configuration.get(), instance, setting));
          return true;
        });
  }

  @Override
  public Map<VirtualServer.Key, ServiceState> services(List<VirtualServer.Key> which) {
    List<ServiceNumbers> read = core.take(() -> ServiceNumbers.read(services, ipvs, which));
    var states = new HashMap<VirtualServer.Key, ServiceState>();
    read.forEach(one -> states.put(one.pool().key(), one.state(services)));
    return states;
  }
}
