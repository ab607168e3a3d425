package dev.sluice.config.read.service;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.PoolPolicy.Share;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.Addresses;
import java.math.BigInteger;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Warns about a {@code site} block that does not fit the rest of the configuration. Examples are a
 * quorum above the number of the site's servers, and servers that cannot be assigned to a site.
 * {@code ConfigurationLoader} runs it on the finished configuration.
 */
public final class SiteLint {
  private SiteLint() {}

  /** Checks the local site's settings against the services and the {@code announce} block. */
  public static void run(
      ConfigurationBuilder config, Configuration configuration, DiagnosticCollector diagnostics) {
    Site site = configuration.site();
    if (site == null || config.siteAt == null) {
      return;
    }
    if (site.backup() && configuration.announce() == null) {
      diagnostics.lint(
          config.siteAt,
          "site-backup",
          "site " + site.name() + " has 'backup', but the file has no announce block",
          "'backup' has no effect",
          "add an announce block; if DNS chooses the site, remove 'backup' and set the order of the sites in the name server");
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
                configuration.virtualServers().stream(),
                configuration.selectedServices().stream().map(s -> s.service()))
            .toList();
    if (config.siteDefaults != null) {
      lintServersWithoutSite(config.siteDefaults, all, config.siteAt, diagnostics);
    }
    List<VirtualServer> written = all.stream().filter(s -> s.sources().isEmpty()).toList();
    Share quorum = site.tiers().quorum();
    List<VirtualServer> small =
        written.stream()
            .filter(s ->
                !quorum.percent()
                    && countLocalServers(site, s) > 0
                    && countLocalServers(site, s) < quorum.value())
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
              + countLocalServers(site, small.getFirst())
              + ", in virtual_server "
              + describeServices(small),
          "the site has its quorum for that service only while all of its own servers are up",
          "use a lower quorum, or a percentage");
    }
    List<VirtualServer> foreign =
        written.stream().filter(s -> countLocalServers(site, s) == 0).toList();
    if (!foreign.isEmpty()) {
      diagnostics.lint(
          config.siteAt,
          "site-without-servers",
          "no real_server of virtual_server "
              + describeServices(foreign)
              + " is in a network of site "
              + site.name(),
          "the site never has its quorum for that service",
          "add a network line to the site block for each network of the site's own servers");
    }
  }

  private static void lintServersWithoutSite(
      SiteDefaults defaults,
      List<VirtualServer> services,
      TextSpan at,
      DiagnosticCollector diagnostics) {
    Site site = defaults.own();
    List<Net> own = site.tiers().networks();
    String overlap = defaults.overlap();
    services.stream()
        .flatMap(service -> service.realServers().stream())
        .filter(real -> !defaults.layout().hasKnownSite(real.address()))
        .findFirst()
        .ifPresent(real ->
            diagnostics.lint(
                at,
                "server-without-site",
                "%ssluice cannot derive from the directors' addresses whether real_server %s is in site %s"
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

  private static long countLocalServers(Site site, VirtualServer service) {
    return service.realServers().stream().filter(r -> site.tiers().owns(r.address())).count();
  }

  private static String describeServices(List<VirtualServer> services) {
    return services.getFirst().key()
        + (services.size() == 1 ? "" : " (and " + (services.size() - 1) + " more)");
  }
}
