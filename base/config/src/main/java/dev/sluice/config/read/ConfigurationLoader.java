package dev.sluice.config.read;

import dev.sluice.config.AccessListGaps;
import dev.sluice.config.Confinement;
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
import dev.sluice.config.read.check.CheckerResolver;
import dev.sluice.config.read.cluster.ClusterBlock;
import dev.sluice.config.read.floating.FloatingAddressBuilder;
import dev.sluice.config.read.global.DaemonKeywords;
import dev.sluice.config.read.global.GlobalDefsKeywords;
import dev.sluice.config.read.script.ScriptValidator;
import dev.sluice.config.read.service.IpvsLint;
import dev.sluice.config.read.service.LocalAddressGroup;
import dev.sluice.config.read.service.ParsedServiceCache;
import dev.sluice.config.read.service.ServiceBudget;
import dev.sluice.config.read.service.ServiceGroupBuilder;
import dev.sluice.config.read.service.ServiceLint;
import dev.sluice.config.read.service.SiteLint;
import dev.sluice.config.read.service.VirtualServerKeywordTable;
import dev.sluice.config.read.service.VirtualServerResolver;
import dev.sluice.config.read.track.BfdInstanceResolver;
import dev.sluice.config.read.track.TrackFileBuilder;
import dev.sluice.config.read.track.TrackProcessBuilder;
import dev.sluice.config.read.track.TrackProgramBuilder;
import dev.sluice.config.read.vrrp.GarpGroupBuilder;
import dev.sluice.config.read.vrrp.VrrpConfigResolver;
import dev.sluice.config.read.vrrp.VrrpLint;
import dev.sluice.config.table.ConfigParser;
import dev.sluice.config.table.ParseContext;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Parses a configuration and builds the immutable {@link Configuration} from it.
 *
 * <p>A load parses all lines into a {@link ConfigurationBuilder}, applies the defaults of the
 * {@code cluster} block, completes services, VRRP instances and trackers, and finally runs the lint
 * checks. Problems are added to the context's diagnostics. {@code ConfigFile} calls this class, and
 * all work is done on the caller's thread.
 */
public final class ConfigurationLoader {
  private ConfigurationLoader() {}

  /**
   * The result of a load.
   *
   * @param services the parsed virtual servers, which the next load of the same file can reuse
   * @param onIpvs diagnostics that apply only if the kernel's IPVS is the data plane
   * @param gaps see {@code ConfigText#accessListGaps}
   */
  public record Loaded(
      Configuration configuration,
      ParsedServiceCache services,
      List<Diagnostic> onIpvs,
      Map<Object, AccessListGaps> gaps) {}

  /**
   * Loads the configuration from the context's line reader.
   *
   * @param unchanged the virtual servers of an earlier load, which are reused if their lines are
   *     the same
   * @return null if a reused service inherits a setting that has changed; the caller must then load
   *     again without reusing services
   */
  public static @Nullable Loaded load(ParseContext context, ParsedServiceCache unchanged) {
    ConfigurationBuilder config = new ConfigurationBuilder();
    var parser =
        new ConfigParser(
            context, TopLevelKeywords.TABLE, Map.of(VirtualServerKeywordTable.TABLE, unchanged));
    parser.parse(TopLevelKeywords.TABLE, config);
    boolean complete =
        !config.instances.isEmpty()
            || !config.virtualServers.isEmpty()
            || config.kubernetes != null;
    if (context.reader().openCompanion(complete)) {
      parser.parse(TopLevelKeywords.TABLE, config);
    }
    Cluster cluster =
        config.cluster == null ? null : ClusterBlock.applyDefaults(config.cluster, config, context);
    if (!unchanged.hasSameDefaults(config)) {
      return null;
    }
    if (config.cluster == null) {
      // keepalived could run this file too, but would misread it.
      context.diagnostics().escalate("saved-as");
    }
    ServiceBudget.dropOversizedGroups(config, context);
    ScriptValidator scripts =
        new ScriptValidator(context.environment(), context.diagnostics(), config.global);
    VrrpConfigResolver vrrp = new VrrpConfigResolver(config, context, scripts);
    VirtualServerResolver lvs = new VirtualServerResolver(config, context, scripts);
    VirtualServerResolver.Services services = lvs.services();
    boolean vrrpRuns = vrrp.needsVrrpProcess() && !vrrp.isRequiredInterfaceMissing();
    boolean checkersRun = !services.services().isEmpty() || !services.selected().isEmpty();
    scripts.countForSecurity(vrrpRuns);
    List<VrrpInstance> instances = vrrp.instances();
    Set<String> running = new HashSet<>();
    instances.forEach(instance -> running.add(instance.name()));
    List<VrrpSyncGroup> groups = vrrp.groups(running);
    List<VrrpScript> vrrpScripts = vrrp.scripts();
    vrrp.reportMissingInterfaces();
    GlobalDefs global =
        GlobalDefsKeywords.build(
            config.global, scripts::validateGlobalScript, vrrpRuns, checkersRun);
    scripts.countForSecurity(checkersRun);
    var checks =
        new CheckerResolver(
            config.trackers.files,
            config.trackers.bfds,
            config.certificate,
            context,
            scripts,
            config.cluster != null);
    List<TrackProgram> programs =
        TrackProgramBuilder.build(
            config.trackers.programs.values(),
            config.trackers.unresolvedReferences,
            instances,
            groups,
            checks,
            context);
    TrackerDefs trackers = buildTrackers(config, context, vrrpScripts, programs);
    List<FloatingAddress> floating =
        FloatingAddressBuilder.build(config.floating, instances, scripts, context);
    scripts.validate();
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
            config.siteLayout,
            ApiBuilder.build(config.apis, cluster, context),
            floating,
            config.kubernetes == null
                ? null
                : config.kubernetes.build(config.announce != null, running, context),
            cluster);
    scripts.validate(configuration);
    VrrpLint.run(config, configuration, context);
    new ServiceLint(config, configuration, context).run();
    if (config.announce != null) {
      config.announce.lint(configuration, context.diagnostics());
    }
    SiteLint.run(config, configuration, context.diagnostics());
    context.environment().confinement().stream()
        .flatMap(rights -> rights.faults(configuration).stream())
        .forEach(fault ->
            context
                .diagnostics()
                .refused(
                    null,
                    Confinement.NEEDS_ROOT,
                    fault.fact(),
                    "the daemon runs without root",
                    fault.remedy()));
    return new Loaded(
        configuration,
        ParsedServiceCache.of(config),
        IpvsLint.of(config, configuration),
        services.gaps());
  }

  private static TrackerDefs buildTrackers(
      ConfigurationBuilder config,
      ParseContext context,
      List<VrrpScript> scripts,
      List<TrackProgram> programs) {
    return new TrackerDefs(
        scripts,
        config.trackers.files.values().stream().map(TrackFileBuilder::build).toList(),
        config.trackers.processes.values().stream().map(TrackProcessBuilder::build).toList(),
        programs,
        BfdInstanceResolver.instances(config, context.diagnostics()),
        List.copyOf(config.trackGroups.values()));
  }
}
