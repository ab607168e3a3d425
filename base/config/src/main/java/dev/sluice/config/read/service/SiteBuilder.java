package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.PoolPolicy.Share;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.TextSpan;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of a {@code site} block, collects their values, and builds the {@link Site}
 * model. The block says which real servers are in this data center, and when to use those of other
 * sites.
 */
public final class SiteBuilder extends BlockValues {
  static final KeywordTable<SiteBuilder> TABLE = KeywordTable.named("site");

  private static final Setting<List<Net>> NETWORK =
      TABLE
          .value("network", new NetworkListType())
          .defaultText(
              "all servers; in a cluster with several sites, the /16 or /24 of its directors")
          .since("sluice")
          .meaning(
              "Real servers in these networks are the site's own; the others are in reserve."
                  + " May be repeated.");

  private static final Setting<Share> SITE_QUORUM =
      TABLE
          .value("quorum", new ServerCountType())
          .byDefault(new Share(1, false))
          .since("sluice")
          .meaning(
              "If a service has fewer own servers, clients should go to another site: the"
                  + " address is announced as drain and reported down to DNS, unless only"
                  + " drained sites are left.");

  private static final Setting<Share> BORROW_BELOW =
      TABLE
          .value("borrow_below", new ServerCountType())
          .inherits(SITE_QUORUM)
          .defaultText("the site's quorum")
          .since("sluice")
          .meaning("If a service has fewer own servers, servers of other sites also get clients.");

  private static final Setting<Boolean> BACKUP =
      TABLE
          .flag("backup")
          .since("sluice")
          .meaning(
              "All addresses are announced as backup: routers use the site only while no other one is up.");

  private static final Setting<Path> HEALTH_FILE =
      TABLE
          .value("health_file", new AbsolutePathType("health_file", "/run/sluice-health"))
          .absentIsError()
          .since("sluice")
          .meaning(
              "File that gets a line for each address, UP or DOWN, as gdnsd's extfile reads it.");

  SiteBuilder(String name, TextSpan at) {
    super(null, name, at);
  }

  Site build() {
    return new Site(
        name,
        get(BACKUP),
        new Site.Tiers(networks(), get(BORROW_BELOW), get(SITE_QUORUM)),
        find(HEALTH_FILE));
  }

  List<Net> networks() {
    return concat(NETWORK);
  }

  void useNetworks(List<Net> defaults, ParseContext context) {
    for (Net network : defaults) {
      if (context.useDefault(this, "network", network)) {
        set(NETWORK, List.of(network));
      }
    }
  }

  /** Parses a number of servers, or a percentage of them. */
  private static final class ServerCountType implements ValueType<Share> {
    @Override
    public String syntax() {
      return "NUMBER|PERCENT%";
    }

    @Override
    public @Nullable Share read(LineArguments args) {
      ConfigToken word = args.require("a number of servers, or a percentage");
      return word == null ? null : FailOpenType.parseThreshold(args, word);
    }

    @Override
    public List<String> validExamples() {
      return List.of("2", "50%");
    }

    @Override
    public List<String> invalidExamples() {
      return List.of("0", "101%", "x");
    }
  }
}
