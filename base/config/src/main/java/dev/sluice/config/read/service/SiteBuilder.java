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
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.Word;
import java.math.BigInteger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code site} while it is read, its table, and its warnings. */
public final class SiteBuilder {
  private static final Block<SiteBuilder> TABLE = Block.named("site");

  private final Word name;
  private final List<Net> networks = new ArrayList<>();
  private Share quorum = new Share(1, false);
  private @Nullable Share borrowBelow;
  private boolean backup;
  private @Nullable Path healthFile;

  private SiteBuilder(Word name) {
    this.name = name;
  }

  /** Adds the block to those of the outermost level. */
  public static void add(Block<ConfigurationBuilder> root) {
    root.block(
            "site", "NAME", TABLE, SiteBuilder::open, (b, child, context) -> b.site = child.build())
        .since("sluice")
        .meaning("The data centre of this director: its own servers, and when to use other sites.");
  }

  private static @Nullable SiteBuilder open(ConfigurationBuilder config, Args args) {
    Word name = BlockNames.claim(List.of(), args, "site");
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
    if (config.site != null) {
      args.diagnostics()
          .error(
              name.at(),
              "second-site",
              "this director is in site " + config.site.name() + " already",
              "the block is skipped",
              "other sites need no block; in a file for all of them, begin its lines with @HOST");
      return null;
    }
    config.siteAt = name.at();
    return new SiteBuilder(name);
  }

  private Site build() {
    return new Site(
        name.text(),
        backup,
        new Site.Tiers(networks, borrowBelow == null ? quorum : borrowBelow, quorum),
        healthFile);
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
    List<VirtualServer> written =
        Stream.concat(
                in.virtualServers().stream(), in.selectedServices().stream().map(s -> s.service()))
            .filter(s -> s.sources().isEmpty())
            .toList();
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
        .standard("all servers")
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
