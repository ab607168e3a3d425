package dev.sluice.config.read.service;

import static dev.sluice.config.read.global.GlobalLvsKeywords.LVS_PLANE;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.config.model.global.Cluster.Director;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.SiteLayout;
import dev.sluice.config.read.BlockNameReader;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.ExpandedConfigRecorder;
import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Declares the top-level {@code site} block, and selects the block that applies to this director. A
 * site consists of the directors and real servers of one data center.
 *
 * <p>A cluster with sites may have one block for each site. After parsing, {@link #applyLocalSite}
 * selects the local one, derives its networks if it lists none, and creates the {@link
 * SiteDefaults} for the services. Any other file may have only one block.
 */
public final class SiteBlock {
  /**
   * The {@code lvs_settings} that let a director accept the established connections that routers
   * move to it.
   */
  private static final List<String> ANNOUNCED_SETTINGS = List.of("sloppy_tcp", "schedule_icmp");

  private SiteBlock() {}

  /** Adds the block to the table of top-level keywords. */
  public static void add(KeywordTable<ConfigurationBuilder> root) {
    root.block("site", "NAME", SiteBuilder.TABLE, SiteBlock::open, SiteBlock::close)
        .since("sluice")
        .meaning(
            "The data centre of this director: its own servers, and when to use other sites. A cluster with sites may have one block for each.");
  }

  private static @Nullable SiteBuilder open(ConfigurationBuilder config, LineArguments args) {
    ConfigToken name = BlockNameReader.readUniqueName(config.clusterSites.keySet(), args, "site");
    if (name == null) {
      return null;
    }
    if (!Site.isName(name.text())) {
      args.diagnostics()
          .error(
              name.at(),
              "site-name",
              "'" + name.text() + "' is not a name of a site",
              "the block is skipped",
              "up to " + Site.MAX_NAME_CHARS + " letters, digits, dots, dashes and underscores");
      return null;
    }
    Collection<String> sites = args.context().reader().id().sites();
    if (!sites.isEmpty() && !sites.contains(name.text())) {
      args.diagnostics()
          .error(
              name.at(),
              "unknown-site",
              "no director of the cluster block is in site " + name.text(),
              "the block is skipped",
              "use one of " + String.join(", ", new LinkedHashSet<>(sites)));
      return null;
    }
    if (config.site != null) {
      args.diagnostics()
          .error(
              name.at(),
              "second-site",
              "this director is in site " + config.site.name() + " already",
              "the block is skipped",
              "other sites need no block; in a file for all of them, name each director's site in the cluster block");
      return null;
    }
    return new SiteBuilder(name.text(), name.at());
  }

  /**
   * Selects the {@code site} block of the local director, or creates one, and derives the defaults
   * for services from it.
   *
   * @param site the name of the local director's site
   * @param at the location of the {@code cluster} block
   */
  public static void applyLocalSite(
      ConfigurationBuilder config,
      String site,
      List<Director> directors,
      TextSpan at,
      ParseContext context) {
    ExpandedConfigRecorder text = context.reader().expanded();
    Map<String, List<Net>> written = new HashMap<>();
    config.clusterSites.forEach((name, block) -> {
      written.put(name, block.networks());
      if (!name.equals(site)) {
        text.omitBlock(block);
      }
    });
    SiteBuilder block = config.clusterSites.get(site);
    if (block == null) {
      block = new SiteBuilder(site, at);
      text.addBlock(block, "site " + site);
    }
    var networks = new SiteNetworks(directors, written);
    boolean isWritten = !block.networks().isEmpty();
    if (!isWritten) {
      block.useNetworks(networks.of(site), context);
    }
    Map<String, List<Net>> otherSites = new HashMap<>();
    directors.stream()
        .map(d -> Objects.requireNonNull(d.site()))
        .filter(name -> !name.equals(site))
        .forEach(name -> otherSites.computeIfAbsent(name, networks::of));
    Set<InetAddress> announced = config.announce == null ? Set.of() : config.announce.addresses();
    Site own = apply(block, config);
    config.siteLayout =
        new SiteLayout(
            own.tiers(),
            isWritten || otherSites.isEmpty(),
            otherSites,
            announced,
            config.global.get(LVS_PLANE) == PlaneWish.IPVS
                ? SiteLayout.Reach.TUNNEL
                : SiteLayout.Reach.TUNNEL_OR_FULL_NAT);
    config.siteDefaults = new SiteDefaults(own, config.siteLayout, networks.overlap());
    if (!announced.isEmpty()) {
      addSettings(config, text);
    }
  }

  private static void addSettings(ConfigurationBuilder config, ExpandedConfigRecorder text) {
    List<String> missing =
        ANNOUNCED_SETTINGS.stream()
            .filter(name -> config.lvsSettings.stream().noneMatch(s -> s.name().equals(name)))
            .toList();
    if (!missing.isEmpty()) {
      text.addBlock(config.lvsSettings, "lvs_settings");
    }
    for (String name : missing) {
      config.lvsSettings.add(new LvsSetting(name, 1));
      text.addDefault(config.lvsSettings, name + " 1");
    }
  }

  private static void close(ConfigurationBuilder config, SiteBuilder block, ParseContext context) {
    if (context.reader().id().sites().isEmpty()) {
      config.siteLayout = SiteLayout.of(apply(block, config));
    } else {
      config.clusterSites.put(block.name, block);
    }
  }

  /** Builds the block and stores the result as the local director's site. */
  private static Site apply(SiteBuilder block, ConfigurationBuilder config) {
    config.siteAt = block.at;
    config.site = block.build();
    return config.site;
  }
}
