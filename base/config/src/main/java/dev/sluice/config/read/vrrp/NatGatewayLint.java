package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.NatGateways;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.ParseContext;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Warns if the VIP of a NAT service and its servers' gateway can end up on different directors. */
final class NatGatewayLint {
  private final ConfigurationBuilder config;
  private final ParseContext context;
  private final NatGateways gateways;
  private final Set<List<String>> reportedInstances = new HashSet<>();

  private NatGatewayLint(ConfigurationBuilder config, ParseContext context, NatGateways gateways) {
    this.config = config;
    this.context = context;
    this.gateways = gateways;
  }

  static void run(ConfigurationBuilder config, Configuration configuration, ParseContext context) {
    if (configuration.vrrpInstances().size() < 2) {
      return;
    }
    var gateways = new NatGateways(configuration, context.environment().hostNetworks());
    var lint = new NatGatewayLint(config, context, gateways);
    configuration.virtualServers().forEach(service -> lint.check(service.address(), service));
    for (var selected : configuration.selectedServices()) {
      configuration.keysOf(selected).stream()
          .map(VirtualServer.Key::address)
          .distinct()
          .forEach(vip -> lint.check(vip, selected.service()));
    }
  }

  private void check(InetAddress vip, VirtualServer service) {
    String vipInstance = gateways.instanceOf(vip);
    if (vipInstance == null) {
      return;
    }
    for (RealServer real : service.realServers()) {
      NatGateways.Gateway gateway =
          real.forwarding().method() == ForwardingMethod.NAT
              ? gateways.find(vipInstance, real.address())
              : null;
      if (gateway != null
          && !gateway.movesWithVip()
          && reportedInstances.add(List.of(vipInstance, gateway.instance()))) {
        VrrpInstanceBuilder builder = config.instances.get(gateway.instance());
        context
            .diagnostics()
            .lint(
                builder == null ? null : builder.at,
                "gateway-without-sync-group",
                "%s of instance %s is probably the gateway of the NAT servers of %s, but shares no sync group with that VIP's instance %s"
                    .formatted(
                        Addresses.text(gateway.address()),
                        gateway.instance(),
                        Addresses.text(vip),
                        vipInstance),
                "if only one of the instances fails over, the servers reply to the wrong director, and no client is served",
                NatGateways.syncGroupRemedy(vipInstance, gateway.instance()));
      }
    }
  }
}
