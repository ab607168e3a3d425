package dev.sluice.config.read.service;

import static dev.sluice.config.read.global.MailKeywords.SMTP_ALERT_CHECKER;
import static dev.sluice.config.read.global.ProcessKeywords.CHECKER_LOG_ALL_FAILURES;
import static dev.sluice.config.read.service.ClientGroups.DADDR_GROUP_NAME;
import static dev.sluice.config.read.service.ClientGroups.WADDR_GROUP_NAME;
import static dev.sluice.config.read.service.FullNatKeywords.LADDR_GROUP_NAME;
import static dev.sluice.config.read.service.PoolKeywords.QUORUM_DOWN;
import static dev.sluice.config.read.service.PoolKeywords.QUORUM_UP;
import static dev.sluice.config.read.service.RealServerKeywords.NOTIFY_DOWN;
import static dev.sluice.config.read.service.RealServerKeywords.NOTIFY_UP;

import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.check.CheckerBuilder;
import dev.sluice.config.read.check.CheckerCompletion;
import dev.sluice.config.table.UnchangedBlocks;
import dev.sluice.config.text.BlockLines;
import dev.sluice.config.text.BlockLines.Place;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The virtual servers of an earlier load with their lines: the next one reads only those whose
 * lines have changed.
 *
 * <p>With 10,000 services of 10 servers, a reload that changes one weight is in force after less
 * than half the time: 1.3 s instead of 2.9 s, measured in turns on a busy machine. On an idle one
 * it takes 0.23 s this way, and would take about the 0.5 s that are the limit.
 *
 * <p>Only those that depend on nothing outside their block but the {@link Defaults}, and about
 * which there was no message but that they have no check.
 */
public final class UnchangedServices implements UnchangedBlocks<VirtualServerBuilder> {
  private final Map<VirtualServerBuilder.Head, KnownService> services;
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

  private UnchangedServices(
      Map<VirtualServerBuilder.Head, KnownService> services, @Nullable Defaults defaults) {
    this.services = services;
    this.defaults = defaults;
  }

  /** For a first load. */
  public static UnchangedServices none() {
    return new UnchangedServices(Map.of(), null);
  }

  /** The virtual servers of this load, for the next one. */
  public static UnchangedServices of(ConfigurationBuilder config) {
    Map<VirtualServerBuilder.Head, KnownService> services =
        HashMap.newHashMap(config.virtualServers.size());
    for (VirtualServerBuilder b : config.virtualServers) {
      if (b.lines != null && b.completed != null && b.unremarkable) {
        services.put(
            b.head,
            new KnownService(
                b.completed,
                b.unchecked,
                PoolPolicyKeywords.isRedispatchWritten(b),
                b.lines,
                services.get(b.head)));
      }
    }
    return new UnchangedServices(services, Defaults.of(config));
  }

  /** Whether the rest of this file has the settings that the services taken over were read with. */
  public boolean fit(ConfigurationBuilder config) {
    return !used || Defaults.of(config).equals(defaults);
  }

  @Override
  public boolean repeat(VirtualServerBuilder builder, Place begin) {
    for (KnownService k = services.get(builder.head); k != null; k = k.other()) {
      if (k.lines().passOver(begin)) {
        builder.lines = k.lines().at(begin);
        builder.known = k;
        used = true;
        return true;
      }
    }
    return false;
  }

  @Override
  public void remember(VirtualServerBuilder builder, BlockLines lines) {
    builder.lines = standsAlone(builder) ? lines : null;
  }

  /** Whether it is complete without scripts, groups and trackers, which are judged at each load. */
  private static boolean standsAlone(VirtualServerBuilder b) {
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
        if (!CheckerCompletion.standsAlone(check)) {
          return false;
        }
      }
    }
    return true;
  }
}
