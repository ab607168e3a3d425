package dev.sluice.vrrp;

import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.ProcessSettings;
import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.config.model.vrrp.GarpGroup;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.vrrp.copy.AdvertCopySettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The complete desired state of the VRRP driver: the part of the configuration that VRRP needs. The
 * daemon passes one to the driver at startup and after each reload, and the driver works out the
 * difference from what is running.
 *
 * @param startupDelay how long after the driver's start no advert is sent and no instance becomes
 *     MASTER
 * @param global the {@code global_defs} settings, which all instances share
 * @param garpGroups the groups of interfaces that share a rate limit for gratuitous ARP
 * @param statics the static addresses, routes and rules, which exist in every VRRP state
 * @param planeDependencies the instances, by name, with addresses of virtual servers. Such
 *     addresses are useless without the data plane, the kernel code that forwards their packets.
 * @param hasBfdSessions whether any BFD session is configured, even if no instance tracks it. The
 *     remote end of any session may report that it has lost contact, and a MASTER then responds
 *     with an advert.
 * @param copies the peers to which each advert may be sent a second time over UDP, in case the
 *     network filters VRRP
 */
public record DesiredVrrpConfig(
    List<VrrpInstance> instances,
    List<VrrpSyncGroup> syncGroups,
    List<VrrpScript> scripts,
    Duration startupDelay,
    GlobalDefs global,
    ProcessSettings process,
    List<GarpGroup> garpGroups,
    StaticObjects statics,
    Map<String, PlaneDependency> planeDependencies,
    boolean hasBfdSessions,
    AdvertCopySettings copies) {

  public DesiredVrrpConfig {
    instances = List.copyOf(instances);
    syncGroups = List.copyOf(syncGroups);
    scripts = List.copyOf(scripts);
    garpGroups = List.copyOf(garpGroups);
    planeDependencies = Map.copyOf(planeDependencies);
  }

  /** Creates a desired state without data plane dependencies, BFD sessions or copies of adverts. */
  public DesiredVrrpConfig(
      List<VrrpInstance> instances,
      List<VrrpSyncGroup> syncGroups,
      List<VrrpScript> scripts,
      Duration startupDelay,
      GlobalDefs global,
      ProcessSettings process,
      List<GarpGroup> garpGroups,
      StaticObjects statics) {
    this(
        instances,
        syncGroups,
        scripts,
        startupDelay,
        global,
        process,
        garpGroups,
        statics,
        Map.of(),
        false,
        AdvertCopySettings.NONE);
  }

  /**
   * Creates a desired state that has default global settings, and no GARP groups or static objects.
   */
  public DesiredVrrpConfig(
      List<VrrpInstance> instances,
      List<VrrpSyncGroup> syncGroups,
      List<VrrpScript> scripts,
      Duration startupDelay) {
    this(
        instances,
        syncGroups,
        scripts,
        startupDelay,
        EmptyConfiguration.get().global(),
        EmptyConfiguration.get().process(),
        List.of(),
        StaticObjects.none());
  }

  /** Extracts the VRRP part of a configuration. */
  public static DesiredVrrpConfig of(
      Configuration configuration, Map<String, PlaneDependency> planeDependencies) {
    return new DesiredVrrpConfig(
        configuration.vrrpInstances(),
        configuration.syncGroups(),
        configuration.trackers().scripts(),
        configuration.global().vrrp().startupDelay(),
        configuration.global(),
        configuration.process(),
        configuration.garpGroups(),
        configuration.statics(),
        planeDependencies,
        !configuration.trackers().bfdInstances().isEmpty(),
        AdvertCopySettings.of(configuration));
  }

  /** Returns a desired state without any instance. */
  public static DesiredVrrpConfig empty() {
    return new DesiredVrrpConfig(List.of(), List.of(), List.of(), Duration.ZERO);
  }
}
