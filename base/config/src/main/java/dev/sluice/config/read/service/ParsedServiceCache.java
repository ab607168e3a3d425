package dev.sluice.config.read.service;

import static dev.sluice.config.read.global.MailKeywords.SMTP_ALERT_CHECKER;
import static dev.sluice.config.read.global.ProcessKeywords.CHECKER_LOG_ALL_FAILURES;
import static dev.sluice.config.read.service.ClientAddressGroups.DADDR_GROUP_NAME;
import static dev.sluice.config.read.service.ClientAddressGroups.WADDR_GROUP_NAME;
import static dev.sluice.config.read.service.FullNatKeywords.LADDR_GROUP_NAME;
import static dev.sluice.config.read.service.QuorumKeywords.QUORUM_DOWN;
import static dev.sluice.config.read.service.QuorumKeywords.QUORUM_UP;
import static dev.sluice.config.read.service.RealServerKeywords.NOTIFY_DOWN;
import static dev.sluice.config.read.service.RealServerKeywords.NOTIFY_UP;

import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.check.CheckerBuilder;
import dev.sluice.config.read.check.CheckerResolver;
import dev.sluice.config.table.ParsedBlockCache;
import dev.sluice.config.text.BlockSourceRange;
import dev.sluice.config.text.BlockSourceRange.Location;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Caches the virtual servers of one load with their source lines, so that the next load parses only
 * those whose lines have changed.
 *
 * <p>A service is cached only if it depends on nothing outside its block except the {@link
 * Defaults}, and caused no diagnostic other than that it has no health check. The parser calls
 * {@link #restore} to skip a cached block. Afterward, {@code ConfigurationLoader} calls {@link
 * #hasSameDefaults} to verify that the defaults are still the same. The cache is not thread-safe.
 *
 * <p>With 10,000 services of 10 servers, a reload that changes one weight is applied in 1.3 s
 * instead of 2.9 s, measured alternately on a busy host. On an idle host it takes 0.23 s, and
 * without the cache it would take about 0.5 s, which is the limit.
 */
public final class ParsedServiceCache implements ParsedBlockCache<VirtualServerBuilder> {
  private final Map<VirtualServerBuilder.Head, CachedService> services;
  private final @Nullable Defaults defaults;
  private boolean used;

  /** Settings elsewhere in the file that virtual servers inherit. */
  private record Defaults(
      boolean cluster,
      boolean expireNodest,
      boolean alerts,
      boolean logAllFailures,
      @Nullable ClientCertificate own,
      @Nullable Site site,
      @Nullable SiteDefaults siteDefaults) {
    static Defaults of(ConfigurationBuilder config) {
      return new Defaults(
          config.cluster != null,
          ServiceDefaults.setsExpireNodest(config),
          config.global.get(SMTP_ALERT_CHECKER),
          config.global.get(CHECKER_LOG_ALL_FAILURES),
          config.certificate,
          config.site,
          config.siteDefaults);
    }
  }

  private ParsedServiceCache(
      Map<VirtualServerBuilder.Head, CachedService> services, @Nullable Defaults defaults) {
    this.services = services;
    this.defaults = defaults;
  }

  /** Returns an empty cache, for a first load. */
  public static ParsedServiceCache none() {
    return new ParsedServiceCache(Map.of(), null);
  }

  /** Returns a cache of this load's reusable virtual servers, for the next load. */
  public static ParsedServiceCache of(ConfigurationBuilder config) {
    Map<VirtualServerBuilder.Head, CachedService> services =
        HashMap.newHashMap(config.virtualServers.size());
    for (VirtualServerBuilder b : config.virtualServers) {
      if (b.lines != null && b.cacheableServer != null && b.passedLint) {
        services.put(
            b.head,
            new CachedService(
                b.cacheableServer,
                b.lacksHealthCheck,
                ServerFailureKeywords.isRedispatchExplicit(b),
                b.lines,
                b.bodyBytes,
                services.get(b.head)));
      }
    }
    return new ParsedServiceCache(services, Defaults.of(config));
  }

  /**
   * Returns whether the reused services are still valid, because the settings that they inherit are
   * the same as in the earlier load.
   */
  public boolean hasSameDefaults(ConfigurationBuilder config) {
    return !used || Defaults.of(config).equals(defaults);
  }

  @Override
  public boolean restore(VirtualServerBuilder builder, Location begin) {
    builder.bytesBefore = builder.budget.used();
    for (CachedService k = services.get(builder.head); k != null; k = k.other()) {
      if (builder.budget.fits(k.bodyBytes()) && k.lines().skipIfEqual(begin)) {
        builder.bodyBytes = k.bodyBytes();
        builder.budget.charge(k.bodyBytes());
        builder.lines = k.lines().at(begin);
        builder.cached = k;
        used = true;
        return true;
      }
    }
    return false;
  }

  @Override
  public void remember(VirtualServerBuilder builder, BlockSourceRange lines) {
    builder.bodyBytes = builder.budget.used() - builder.bytesBefore;
    builder.lines = isSelfContained(builder) ? lines : null;
  }

  /**
   * Returns whether a service can be cached. It must use no scripts, groups, trackers or server
   * discovery, because those are validated at each load.
   */
  private static boolean isSelfContained(VirtualServerBuilder b) {
    if (!(b.head instanceof VirtualServerBuilder.Head.Address)
        || b.has(QUORUM_UP)
        || b.has(QUORUM_DOWN)
        || b.has(LADDR_GROUP_NAME)
        || b.has(WADDR_GROUP_NAME)
        || b.has(DADDR_GROUP_NAME)) {
      return false;
    }
    for (RealServerBuilder real : b.reals) {
      if (real.has(NOTIFY_UP) || real.has(NOTIFY_DOWN) || real.origin != null) {
        return false;
      }
      for (CheckerBuilder check : real.checkers()) {
        if (!CheckerResolver.isSelfContained(check)) {
          return false;
        }
      }
    }
    return true;
  }
}
