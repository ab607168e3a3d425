package dev.sluice.config.read.cluster;

import static dev.sluice.config.read.cluster.ClusterBuilder.CLUSTER_KEY;

import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.service.ConnectionSyncBuilder;
import dev.sluice.config.read.service.SiteBlock;
import dev.sluice.config.read.track.ProgramBuilder;
import dev.sluice.config.read.vrrp.InstanceDefaults;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Context;
import dev.sluice.config.text.TextSpan;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The {@code cluster} block in its file: there is one, and it completes the other blocks. */
public final class ClusterBlock {
  private ClusterBlock() {}

  public static void add(Block<ConfigurationBuilder> root) {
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

  private static @Nullable ClusterBuilder open(ConfigurationBuilder config, Args args) {
    if (config.cluster != null) {
      args.diagnostics()
          .refused(
              args.at(),
              "cluster",
              "this is a second cluster block",
              ClusterBuilder.NO_START,
              "list all directors in one block");
      return null;
    }
    config.cluster = new ClusterBuilder(args.at());
    return config.cluster;
  }

  /** Fills in what the instances, the site and {@code connection_sync} leave open. */
  public static Cluster expand(ClusterBuilder b, ConfigurationBuilder config, Context context) {
    Path key = b.get(CLUSTER_KEY);
    Member member = b.member;
    if (member == null) {
      return new Cluster(key, b.directors, null);
    }
    var instances = new InstanceDefaults(member, config, context);
    config.instances.values().forEach(instances::apply);
    for (ProgramBuilder program : config.trackers.programs.values()) {
      program.defaultAddress(member.address(), context);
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
      SiteBlock.expand(config, b.site, b.directors, b.at, context);
    }
    var cluster = new Cluster(key, b.directors, b.self);
    List<String> names = Stream.concat(cluster.names().stream(), cluster.sites().stream()).toList();
    context
        .reader()
        .id()
        .mentioned()
        .forEach((id, where) -> {
          if (!b.faulty && !names.contains(id)) {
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
