package dev.sluice.config.read.cluster;

import static dev.sluice.config.read.cluster.ClusterBuilder.CLUSTER_KEY;

import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.service.ConnectionSyncBuilder;
import dev.sluice.config.read.service.SiteBlock;
import dev.sluice.config.read.track.TrackProgramBuilder;
import dev.sluice.config.read.vrrp.ClusterInstanceDefaults;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.text.TextSpan;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Declares the top-level {@code cluster} block, and applies its defaults to the rest of the
 * configuration.
 *
 * <p>The block names the directors that share the file, and may appear only once. After parsing,
 * {@code ConfigurationLoader} calls {@link #applyDefaults}, which fills in what VRRP instances,
 * tracked programs, the site and {@code connection_sync} leave unset.
 */
public final class ClusterBlock {
  private ClusterBlock() {}

  public static void add(KeywordTable<ConfigurationBuilder> root) {
    root.block(
            "cluster",
            "",
            ClusterBuilder.TABLE,
            ClusterBlock::open,
            (_, b, context) -> b.close(context))
        .since("sluice")
        .meaning(
            "Names the directors that share this file, and changes the defaults of instances and"
                + " services. 'sluice check --expand FILE' shows the result.");
  }

  private static @Nullable ClusterBuilder open(ConfigurationBuilder config, LineArguments args) {
    if (config.cluster != null) {
      args.diagnostics()
          .refused(
              args.at(),
              "cluster",
              "this is a second cluster block",
              ClusterBuilder.DAEMON_DOES_NOT_START,
              "list all directors in one block");
      return null;
    }
    config.cluster = new ClusterBuilder(args.at());
    return config.cluster;
  }

  /**
   * Applies the cluster's defaults to the settings that VRRP instances, tracked programs, the site
   * and {@code connection_sync} leave unset, and returns the cluster's model.
   */
  public static Cluster applyDefaults(
      ClusterBuilder b, ConfigurationBuilder config, ParseContext context) {
    Path key = b.get(CLUSTER_KEY);
    LocalDirector member = b.localDirector;
    if (member == null) {
      return new Cluster(key, b.directors, null);
    }
    var instances = new ClusterInstanceDefaults(member, config, context);
    instances.apply(config.instances.values());
    for (TrackProgramBuilder program : config.trackers.programs.values()) {
      program.applyDefaultAddress(member.address(), context);
    }
    if (config.connectionSync == null && !member.others().isEmpty()) {
      config.connectionSync = new ConnectionSyncBuilder(member.at());
      context
          .reader()
          .expanded()
          .addBlock(config.connectionSync, ConnectionSyncBuilder.TABLE.name());
    }
    if (config.connectionSync != null) {
      TextSpan keyAt = Objects.requireNonNullElse(b.valueAt(CLUSTER_KEY), b.at);
      key = config.connectionSync.applyDefaults(member, b.directors, key, keyAt, context);
    }
    if (b.site != null) {
      SiteBlock.applyLocalSite(config, b.site, b.directors, b.at, context);
    }
    var cluster = new Cluster(key, b.directors, b.self);
    // Report each @NAME line prefix that names neither a director nor a site.
    List<String> names = Stream.concat(cluster.names().stream(), cluster.sites().stream()).toList();
    context
        .reader()
        .id()
        .mentioned()
        .forEach((id, where) -> {
          if (!b.hasErrors && !names.contains(id)) {
            context
                .diagnostics()
                .error(
                    where,
                    "unknown-director",
                    "there is no director " + (b.site == null ? "'" : "or site '") + id + "'",
                    "no machine matches it, whatever its host name",
                    "use one of " + String.join(", ", names));
          }
        });
    return cluster;
  }
}
