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
import dev.sluice.vrrp.copy.CopySettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The VRRP configuration to run.
 *
 * @param startupDelay how long after the driver's start nothing is sent or promoted
 * @param global what the instances share
 * @param garpGroups interfaces that share a rate of announcements
 * @param statics objects that exist in every state
 * @param planeNeeds the instances with addresses that are of no use without the forwarding plane
 * @param bfdNeighbours whether there are BFD sessions, even if no instance follows them: by these,
 *     too, the other end may ask whether we live
 * @param copies the directors that may get copies of adverts
 */
public record VrrpDesired(
    List<VrrpInstance> instances,
    List<VrrpSyncGroup> syncGroups,
    List<VrrpScript> scripts,
    Duration startupDelay,
    GlobalDefs global,
    ProcessSettings process,
    List<GarpGroup> garpGroups,
    StaticObjects statics,
    Map<String, PlaneNeed> planeNeeds,
    boolean bfdNeighbours,
    CopySettings copies) {

  public VrrpDesired {
    instances = List.copyOf(instances);
    syncGroups = List.copyOf(syncGroups);
    scripts = List.copyOf(scripts);
    garpGroups = List.copyOf(garpGroups);
    planeNeeds = Map.copyOf(planeNeeds);
  }

  /** Instances that need no plane. */
  public VrrpDesired(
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
        CopySettings.NONE);
  }

  /** Instances with nothing around them. */
  public VrrpDesired(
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

  /** The VRRP part of a configuration. */
  public static VrrpDesired of(Configuration configuration, Map<String, PlaneNeed> planeNeeds) {
    return new VrrpDesired(
        configuration.vrrpInstances(),
        configuration.syncGroups(),
        configuration.trackers().scripts(),
        configuration.global().vrrp().startupDelay(),
        configuration.global(),
        configuration.process(),
        configuration.garpGroups(),
        configuration.statics(),
        planeNeeds,
        !configuration.trackers().bfdInstances().isEmpty(),
        CopySettings.of(configuration));
  }

  /** Nothing at all. */
  public static VrrpDesired empty() {
    return new VrrpDesired(List.of(), List.of(), List.of(), Duration.ZERO);
  }
}
