package dev.sluice.config.read;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.service.LvsDefs;
import dev.sluice.config.model.track.TrackProgram;
import dev.sluice.config.model.track.TrackerDefs;
import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.config.read.api.ApiBuilder;
import dev.sluice.config.read.check.CheckerCompletion;
import dev.sluice.config.read.cluster.ClusterBlock;
import dev.sluice.config.read.floating.FloatingBuilder;
import dev.sluice.config.read.global.DaemonKeywords;
import dev.sluice.config.read.global.GlobalTable;
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.read.service.IpvsLint;
import dev.sluice.config.read.service.LocalAddressGroup;
import dev.sluice.config.read.service.ServiceGroupBuilder;
import dev.sluice.config.read.service.ServiceLint;
import dev.sluice.config.read.service.SiteLint;
import dev.sluice.config.read.service.UnchangedServices;
import dev.sluice.config.read.service.VirtualServerCompletion;
import dev.sluice.config.read.service.VirtualServerTable;
import dev.sluice.config.read.track.BfdCompletion;
import dev.sluice.config.read.track.ProgramBuilder;
import dev.sluice.config.read.track.TrackFileBuilder;
import dev.sluice.config.read.track.TrackProcessBuilder;
import dev.sluice.config.read.vrrp.GarpGroupBuilder;
import dev.sluice.config.read.vrrp.VrrpCompletion;
import dev.sluice.config.read.vrrp.VrrpLint;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Parser;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads lines and builds the finished model. */
public final class Loader {
  private Loader() {}

  /**
   * A configuration, and its services for the next load of the same file; and what IPVS cannot do
   * of it.
   */
  public record Loaded(
      Configuration configuration, UnchangedServices services, List<Diagnostic> onIpvs) {}

  /**
   * Reads everything the context's reader gives.
   *
   * @param unchanged virtual servers of an earlier load
   * @return null: the rest of the file has changed so that these mean something else now, and all
   *     must be read without them
   */
  public static @Nullable Loaded load(Context context, UnchangedServices unchanged) {
    ConfigurationBuilder config = new ConfigurationBuilder();
    var parser = new Parser(context, RootTable.TABLE, Map.of(VirtualServerTable.TABLE, unchanged));
    parser.parse(RootTable.TABLE, config);
    boolean complete =
        !config.instances.isEmpty()
            || !config.virtualServers.isEmpty()
            || config.kubernetes != null;
    if (context.reader().openCompanion(complete)) {
      parser.parse(RootTable.TABLE, config);
    }
    Cluster cluster =
        config.cluster == null ? null : ClusterBlock.expand(config.cluster, config, context);
    if (!unchanged.fit(config)) {
      return null;
    }
    Scripts scripts = new Scripts(context.environment(), context.diagnostics(), config.global);
    VrrpCompletion vrrp = new VrrpCompletion(config, context, scripts);
    VirtualServerCompletion lvs = new VirtualServerCompletion(config, context, scripts);
    VirtualServerCompletion.Services services = lvs.services();
    boolean vrrpCounts = vrrp.runs() && !vrrp.interfaceMissing();
    boolean checkersRun = !services.services().isEmpty() || !services.selected().isEmpty();
    scripts.counting(vrrpCounts);
    List<VrrpInstance> instances = vrrp.instances();
    Set<String> running = new HashSet<>();
    instances.forEach(instance -> running.add(instance.name()));
    List<VrrpSyncGroup> groups = vrrp.groups(running);
    List<VrrpScript> vrrpScripts = vrrp.scripts();
    vrrp.judgeInterfaces();
    GlobalDefs global = GlobalTable.build(config.global, scripts::global, vrrpCounts, checkersRun);
    scripts.counting(checkersRun);
    var checks =
        new CheckerCompletion(
            config.trackers.files, config.trackers.bfds, config.certificate, context, scripts);
    List<TrackProgram> programs =
        ProgramBuilder.build(
            config.trackers.programs.values(),
            config.trackers.askedTooEarly,
            instances,
            groups,
            checks,
            context);
    TrackerDefs trackers = trackers(config, context, vrrpScripts, programs);
    List<FloatingAddress> floating =
        FloatingBuilder.build(config.floating, instances, scripts, context);
    scripts.judge();
    DaemonKeywords.lint(config, context.diagnostics());
    Configuration configuration =
        new Configuration(
            global,
            DaemonKeywords.build(config),
            instances,
            groups,
            trackers,
            config.garpGroups.stream().map(GarpGroupBuilder::build).toList(),
            new StaticObjects(
                LocalAddressGroup.placed(
                    config.staticAddresses, config.localAddressGroups.values()),
                config.staticRoutes,
                config.staticRules),
            services.services(),
            services.selected(),
            new LvsDefs(
                config.serverGroups.values().stream().map(ServiceGroupBuilder::build).toList(),
                config.lvsSettings,
                config.nativeXdp.stream().distinct().sorted().toList(),
                config.certificate),
            config.connectionSync == null ? null : config.connectionSync.build(instances, context),
            config.announce == null
                ? null
                : config.announce.build(
                    config.site,
                    config.kubernetes != null && config.kubernetes.announces(),
                    context),
            config.site,
            ApiBuilder.build(config.apis, cluster, context),
            floating,
            config.kubernetes == null
                ? null
                : config.kubernetes.build(config.announce != null, running, context),
            cluster);
    scripts.judge(configuration);
    VrrpLint.run(config, configuration, context);
    new ServiceLint(config, configuration, context).run();
    if (config.announce != null) {
      config.announce.lint(configuration, context.diagnostics());
    }
    SiteLint.run(config, configuration, context.diagnostics());
    return new Loaded(
        configuration, UnchangedServices.of(config), IpvsLint.of(config, configuration));
  }

  private static TrackerDefs trackers(
      ConfigurationBuilder config,
      Context context,
      List<VrrpScript> scripts,
      List<TrackProgram> programs) {
    return new TrackerDefs(
        scripts,
        config.trackers.files.values().stream().map(TrackFileBuilder::build).toList(),
        config.trackers.processes.values().stream().map(TrackProcessBuilder::build).toList(),
        programs,
        BfdCompletion.instances(config, context.diagnostics()),
        List.copyOf(config.trackGroups.values()));
  }
}
