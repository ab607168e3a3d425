package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ConnectionLimits.LostServer;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.check.CheckerBuilder;
import dev.sluice.config.table.Context;

/** The defaults of a {@code virtual_server} in a cluster, and {@code auto_check}. */
final class ServiceDefaults {
  private static final String SCHEDULER = "wlc";

  private ServiceDefaults() {}

  static void apply(
      VirtualServerBuilder b,
      ServiceAddresses front,
      ConfigurationBuilder config,
      Context context) {
    boolean inCluster = config.cluster != null;
    if (inCluster) {
      // Both keywords work only with UDP.
      Protocol protocol = b.ops || b.persistenceEngine != null ? Protocol.UDP : Protocol.TCP;
      if (b.protocol == null
          && front.addresses()
          && context.useDefault(b, "protocol", protocol.name())) {
        b.protocol = protocol;
      }
      if (config.siteDefaults != null) {
        config.siteDefaults.apply(b, front, context);
      }
      if (b.scheduler == null && context.useDefault(b, "lb_algo", SCHEDULER)) {
        b.scheduler = SCHEDULER;
      }
      boolean tcp = (b.protocol != null || !front.addresses()) && b.carriesTcp();
      if (tcp && b.redispatchAt == null && !b.hasStandbys()) {
        b.redispatch = context.useDefault(b, "redispatch", "on");
      }
      if (tcp
          && b.lostServer == LostServer.STANDARD
          && !setsExpireNodest(config)
          && context.useDefault(b, "lost_server", "graceful")) {
        b.lostServer = LostServer.GRACEFUL;
      }
      b.checkSettings().applyClusterDefaults(b, context);
    }
    boolean wanted = b.autoCheck != null ? b.autoCheck : inCluster;
    boolean udp = b.protocol == Protocol.UDP;
    if (wanted && (udp || b.protocol == Protocol.TCP) && front.addresses() && !front.allPorts()) {
      CheckerBuilder.Kind kind = udp ? CheckerBuilder.Kind.UDP : CheckerBuilder.Kind.TCP;
      for (RealServerBuilder real : b.reals) {
        boolean hasPort = real.port != 0 || !front.marks();
        CheckerBuilder check =
            hasPort && !real.checked
                ? CheckerBuilder.automatic(kind, real, real.at, context)
                : null;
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
