package dev.sluice.config.read.service;

import static dev.sluice.config.read.check.PaceKeywords.CONNECT_TIMEOUT;
import static dev.sluice.config.read.check.PaceKeywords.DELAY_LOOP;
import static dev.sluice.config.read.service.LimitKeywords.LOST_SERVER;
import static dev.sluice.config.read.service.PoolPolicyKeywords.REDISPATCH;
import static dev.sluice.config.read.service.SchedulingKeywords.OPS;
import static dev.sluice.config.read.service.SchedulingKeywords.PERSISTENCE_ENGINE;
import static dev.sluice.config.read.service.ServiceKeywords.AUTO_CHECK;
import static dev.sluice.config.read.service.ServiceKeywords.LB_ALGO;
import static dev.sluice.config.read.service.ServiceKeywords.PROTOCOL;

import dev.sluice.config.model.forwarding.ConnectionLimits.LostServer;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.check.AutomaticChecks;
import dev.sluice.config.read.check.CheckerBuilder;
import dev.sluice.config.table.Context;
import java.time.Duration;

/** The defaults of a {@code virtual_server} in a cluster, and {@code auto_check}. */
final class ServiceDefaults {
  private static final String SCHEDULER = "wlc";
  private static final Duration CHECK_TIME = Duration.ofSeconds(2);

  private ServiceDefaults() {}

  static void apply(
      VirtualServerBuilder b,
      ServiceAddresses front,
      ConfigurationBuilder config,
      Context context) {
    boolean inCluster = config.cluster != null;
    if (inCluster) {
      // Both keywords work only with UDP.
      boolean udpOnly = b.get(OPS) || b.has(PERSISTENCE_ENGINE);
      if (front.addresses()) {
        context.useDefault(b, PROTOCOL, udpOnly ? Protocol.UDP : Protocol.TCP);
      }
      if (config.siteDefaults != null) {
        config.siteDefaults.apply(b, front, context);
      }
      context.useDefault(b, LB_ALGO, SCHEDULER);
      boolean tcp = (b.has(PROTOCOL) || !front.addresses()) && b.carriesTcp();
      if (tcp && !b.hasStandbys()) {
        context.useDefault(b, REDISPATCH, true);
      }
      if (tcp && !setsExpireNodest(config)) {
        context.useDefault(b, LOST_SERVER, LostServer.GRACEFUL);
      }
      context.useDefault(b, DELAY_LOOP, CHECK_TIME);
      context.useDefault(b, CONNECT_TIMEOUT, CHECK_TIME);
    }
    Protocol protocol = b.written(PROTOCOL);
    boolean udp = protocol == Protocol.UDP;
    if (b.get(AUTO_CHECK, inCluster)
        && (udp || protocol == Protocol.TCP)
        && front.addresses()
        && !front.allPorts()) {
      for (RealServerBuilder real : b.reals) {
        boolean hasPort = real.port != 0 || !front.marks();
        CheckerBuilder check =
            hasPort && !real.checked ? AutomaticChecks.ofServer(real, udp, context) : null;
        if (check != null) {
          real.add(check);
        }
      }
    }
  }

  /** Whether the file itself says what becomes of a lost server's connections in all services. */
  static boolean setsExpireNodest(ConfigurationBuilder config) {
    return config.lvsSettings.stream().anyMatch(s -> s.name().equals("expire_nodest_conn"));
  }
}
