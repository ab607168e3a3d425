package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.read.check.CheckerBuilder;
import dev.sluice.config.table.Context;

/** The defaults of a {@code virtual_server} in a cluster, and {@code auto_check}. */
final class ServiceDefaults {
  private static final String SCHEDULER = "wlc";

  private ServiceDefaults() {}

  static void apply(
      VirtualServerBuilder b, ServiceAddresses front, boolean inCluster, Context context) {
    if (inCluster) {
      // Both keywords work only with UDP.
      Protocol protocol = b.ops || b.persistenceEngine != null ? Protocol.UDP : Protocol.TCP;
      if (b.protocol == null
          && front.addresses()
          && context.useDefault(b, "protocol", protocol.name())) {
        b.protocol = protocol;
      }
      if (b.scheduler == null && context.useDefault(b, "lb_algo", SCHEDULER)) {
        b.scheduler = SCHEDULER;
      }
      if (b.redispatchAt == null
          && !b.hasStandbys()
          && (b.protocol != null || !front.addresses())
          && b.carriesTcp()) {
        b.redispatch = context.useDefault(b, "redispatch", "on");
      }
      b.checkSettings().applyClusterDefaults(b, context);
    }
    boolean wanted = b.autoCheck != null ? b.autoCheck : inCluster;
    if (wanted && b.protocol == Protocol.TCP && front.addresses() && !front.allPorts()) {
      for (RealServerBuilder real : b.reals) {
        boolean hasPort = real.port != 0 || !front.marks();
        if (hasPort && !real.checked && context.useDefault(real, "TCP_CHECK", "{\n}")) {
          real.add(new CheckerBuilder(CheckerBuilder.Kind.TCP, real.at));
        }
      }
    }
  }
}
