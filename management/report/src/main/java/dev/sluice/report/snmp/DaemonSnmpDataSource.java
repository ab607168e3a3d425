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
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.report.source.BfdStateSource;
import dev.sluice.report.source.CoreExecutor;
import dev.sluice.report.source.IpvsStatisticsSource;
import dev.sluice.report.source.ServiceStateSources;
import dev.sluice.report.source.Version;
import dev.sluice.report.source.VrrpStateSource;
import dev.sluice.snmp.subject.SnmpDataSource;
import dev.sluice.snmp.subject.SnmpInstanceSetting;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the data of the running daemon to the SNMP tables, and carries out SNMP SET requests,
 * such as a new weight or priority. It implements the {@link SnmpDataSource} interface of the
 * {@code snmp} module. The SNMP thread calls its methods, which wait for the core thread whenever
 * they need the director's state.
 */
public final class DaemonSnmpDataSource implements SnmpDataSource {
  private final CoreExecutor core;
  private final Supplier<Configuration> configuration;
  private final VrrpStateSource vrrp;
  private final BfdStateSource bfd;
  private final ServiceStateSources services;
  private final IpvsStatisticsSource ipvs;
  private final SnmpOption option;
  private final Function<ServiceChanges, ServiceChangesAnswer> changing;
  private final Consumer<Configuration> instances;

  /**
   * Creates the adapter for these parts of the daemon.
   *
   * @param configuration supplies the active configuration; called on the core thread
   * @param option the SNMP options of the command line
   * @param changing applies runtime overrides
   * @param instances applies a configuration that differs only in its VRRP instances; called on the
   *     core thread
   */
  public DaemonSnmpDataSource(
      CoreExecutor core,
      Supplier<Configuration> configuration,
      VrrpStateSource vrrp,
      BfdStateSource bfd,
      ServiceStateSources services,
      IpvsStatisticsSource ipvs,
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

  /** The active configuration and its pools, read together on the core thread. */
  private record ActiveState(Configuration configuration, List<ServicePool> pools) {}

  @Override
  public DaemonSnapshot snapshot() {
    ActiveState now =
        core.call(
            () -> new ActiveState(configuration.get(), new ArrayList<>(services.view().pools())));
    Map<VirtualServer.Key, String> groups = groups(now.configuration);
    try (var netlink = RtnetlinkClient.open()) {
      return new DaemonSnapshot(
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
  public @Nullable String setWeight(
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
        : core.call(() -> SnmpServiceCounters.byPool(services, templates));
  }

  @Override
  public void set(String instance, SnmpInstanceSetting setting) {
    boolean _ =
        core.call(() -> {
          vrrp.warn(
              instance,
              "SNMP has set '"
                  + SnmpInstanceSetter.configLine(setting)
                  + "'; it applies until the next reload or start");
          instances.accept(SnmpInstanceSetter.with(configuration.get(), instance, setting));
          return true;
        });
  }

  @Override
  public Map<VirtualServer.Key, ServiceState> services(List<VirtualServer.Key> which) {
    List<SnmpServiceCounters> read =
        core.call(() -> SnmpServiceCounters.read(services, ipvs, which));
    var states = new HashMap<VirtualServer.Key, ServiceState>();
    read.forEach(one -> states.put(one.pool().key(), one.state(services)));
    return states;
  }
}
