package dev.sluice.config.read.service;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.PoolPolicy.Share;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.read.BlockNames;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Addresses;
import java.math.BigInteger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code site} while it is read, its table, and its warnings. */
public final class SiteBuilder {
  private static final Block<SiteBuilder> TABLE = Block.named("site");

  private final String name;
  private final TextSpan at;
  private final List<Net> networks = new ArrayList<>();
  private Share quorum = new Share(1, false);
  private @Nullable Share borrowBelow;
  private boolean backup;
  private @Nullable Path healthFile;

  SiteBuilder(String name, TextSpan at) {
    this.name = name;
    this.at = at;
  }

  /** Adds the block to those of the outermost level. */
  public static void add(Block<ConfigurationBuilder> root) {
    root.block(
            "site",
            "NAME",
            TABLE,
            SiteBuilder::open,
            (config, b, context) -> b.close(config, context))
        .since("sluice")
        .meaning(
            "The data centre of this director: its own servers, and when to use other sites. A cluster with sites may have one block for each.");
  }

  private static @Nullable SiteBuilder open(ConfigurationBuilder config, Args args) {
    Word name = BlockNames.claim(config.clusterSites.keySet(), args, "site");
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
              "up to " + Site.LONGEST_NAME + " letters, digits, dots, dashes and underscores");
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

  private void close(ConfigurationBuilder config, Context context) {
    if (context.reader().id().sites().isEmpty()) {
      applyTo(config);
    } else {
      config.clusterSites.put(name, this);
    }
  }

  /** Makes this the director's site. */
  Site applyTo(ConfigurationBuilder config) {
    config.siteAt = at;
    config.site =
        new Site(
            name,
            backup,
            new Site.Tiers(networks, borrowBelow == null ? quorum : borrowBelow, quorum),
            healthFile);
    return config.site;
  }

  List<Net> networks() {
    return List.copyOf(networks);
  }

  void useNetworks(List<Net> defaults, Context context) {
    for (Net network : defaults) {
      if (context.useDefault(this, "network", network)) {
        networks.add(network);
      }
    }
  }

  /** Warns of what the rest of the file means for the site. */
  public static void lint(ConfigurationBuilder config, Configuration in, Diagnostics diagnostics) {
    Site site = in.site();
    if (site == null || config.siteAt == null) {
      return;
    }
    if (site.backup() && in.announce() == null) {
      diagnostics.lint(
          config.siteAt,
          "site-backup",
          "site " + site.name() + " is a backup, and no address is announced",
          "backup has no effect",
          "an announce block; with DNS, the name server has the order of sites");
    }
    for (Net network : site.tiers().networks()) {
      byte[] address = network.address().getAddress();
      int lowest = new BigInteger(1, address).getLowestSetBit();
      if (lowest >= 0 && lowest < 8 * address.length - network.bits()) {
        diagnostics.lint(
            config.siteAt,
            "site-network",
            "network " + network + " of site " + site.name() + " has host bits set",
            "only the first " + network.bits() + " bits count",
            "correct the length, or write the network's first address");
      }
    }
    List<VirtualServer> all =
        Stream.concat(
                in.virtualServers().stream(), in.selectedServices().stream().map(s -> s.service()))
            .toList();
    if (config.siteDefaults != null) {
      lintUnplaced(config.siteDefaults, all, config.siteAt, diagnostics);
    }
    List<VirtualServer> written = all.stream().filter(s -> s.sources().isEmpty()).toList();
    Share quorum = site.tiers().quorum();
    List<VirtualServer> small =
        written.stream()
            .filter(s -> !quorum.percent() && own(site, s) > 0 && own(site, s) < quorum.value())
            .toList();
    if (!small.isEmpty()) {
      diagnostics.lint(
          config.siteAt,
          "site-quorum",
          "quorum "
              + quorum
              + " of site "
              + site.name()
              + " is more than the number of its own servers, "
              + own(site, small.getFirst())
              + ", in virtual_server "
              + first(small),
          "the site has its quorum there while all of its own servers are alive",
          "a lower quorum, or a percentage");
    }
    List<VirtualServer> foreign = written.stream().filter(s -> own(site, s) == 0).toList();
    if (!foreign.isEmpty()) {
      diagnostics.lint(
          config.siteAt,
          "site-without-servers",
          "no real_server of virtual_server "
              + first(foreign)
              + " is in a network of site "
              + site.name(),
          "the site never has its quorum there",
          "network NET for each network of the site's own servers");
    }
  }

  private static void lintUnplaced(
      SiteDefaults defaults, List<VirtualServer> services, TextSpan at, Diagnostics diagnostics) {
    Site site = defaults.own();
    List<Net> own = site.tiers().networks();
    String overlap = defaults.overlap();
    services.stream()
        .flatMap(service -> service.realServers().stream())
        .filter(real -> !defaults.isPlaced(real.address()))
        .findFirst()
        .ifPresent(real ->
            diagnostics.lint(
                at,
                "server-without-site",
                "%sthe directors' addresses do not tell whether real_server %s is in site %s"
                    .formatted(
                        overlap == null ? "" : overlap + ": ",
                        Addresses.text(real.address()),
                        site.name()),
                own.isEmpty()
                    ? "all servers count as this site's own"
                    : "only servers in "
                        + own.stream().map(Net::toString).collect(Collectors.joining(", "))
                        + " count as this site's own",
                (overlap == null ? "" : "correct a misspelled site, or ")
                    + "name the networks of each site's servers: site "
                    + site.name()
                    + " { network NET }"));
  }

  private static long own(Site site, VirtualServer service) {
    return service.realServers().stream().filter(r -> site.tiers().owns(r.address())).count();
  }

  private static String first(List<VirtualServer> services) {
    return services.getFirst().key()
        + (services.size() == 1 ? "" : " (and " + (services.size() - 1) + " more)");
  }

  /** A number of servers, or a percentage of them. */
  private static final class Servers implements ValueType<Share> {
    @Override
    public String syntax() {
      return "NUMBER|PERCENT%";
    }

    @Override
    public @Nullable Share read(Args args) {
      Word word = args.require("a number of servers, or a percentage");
      return word == null ? null : FailOpenLine.share(args, word);
    }

    @Override
    public List<String> accepted() {
      return List.of("2", "50%");
    }

    @Override
    public List<String> refused() {
      return List.of("0", "101%", "x");
    }
  }

  /** An absolute path: a daemon's working directory is none that a name server knows. */
  private static final class HealthFile implements ValueType<Path> {
    @Override
    public String syntax() {
      return "FILE";
    }

    @Override
    public @Nullable Path read(Args args) {
      Word word = args.require("a file");
      if (word != null && !word.text().matches("/\\P{Cc}*[^/\\p{Cc}]")) {
        args.invalid(
            word,
            "health-file",
            "'" + word.text() + "' is not an absolute path of a file",
            "health_file /run/sluice-health");
        return null;
      }
      return word == null ? null : Path.of(word.text());
    }

    @Override
    public List<String> accepted() {
      return List.of("/run/sluice-health");
    }

    @Override
    public List<String> refused() {
      return List.of("health", "/run/");
    }
  }

  static {
    TABLE
        .row("network", new Networks(), (b, v) -> b.networks.addAll(v))
        .since("sluice")
        .standard("all servers; in a cluster with several sites, the /16 or /24 of its directors")
        .meaning(
            "Real servers in these networks are the site's own; the others are in reserve."
                + " May be repeated.");
    TABLE
        .row("quorum", new Servers(), (b, v) -> b.quorum = v)
        .since("sluice")
        .standard("1")
        .meaning(
            "If a service has fewer own servers, clients should go to another site: the"
                + " address is announced as drain and reported down to DNS.");
    TABLE
        .row("borrow_below", new Servers(), (b, v) -> b.borrowBelow = v)
        .since("sluice")
        .standard("the site's quorum")
        .meaning("If a service has fewer own servers, servers of other sites also get clients.");
    TABLE
        .flag("backup", b -> b.backup = true)
        .since("sluice")
        .meaning(
            "All addresses are announced as backup: routers use the site only while no other one is up.");
    TABLE
        .row("health_file", new HealthFile(), (b, v) -> b.healthFile = v)
        .absentIsError()
        .since("sluice")
        .meaning("Gets a line for each address, UP or DOWN, as gdnsd's extfile reads it.");
  }
}
