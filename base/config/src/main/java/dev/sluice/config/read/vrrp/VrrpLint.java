package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.ParseContext;

/**
 * Runs all lint checks for VRRP, which warn about settings that are valid but probably wrong.
 * {@code ConfigurationLoader} calls it on the finished configuration.
 */
public final class VrrpLint {
  private VrrpLint() {}

  public static void run(
      ConfigurationBuilder config, Configuration configuration, ParseContext context) {
    new ElectionLint(config, configuration, context).run();
    new VrrpInstanceLint(config, configuration, context).run();
    PermanentAddressAsVipLint.run(configuration.vrrpInstances(), config, context);
    CrossNetworkElectionLint.run(config, configuration, context);
    NatGatewayLint.run(config, configuration, context);
    UnicastPeerLint.run(
        configuration.vrrpInstances(), configuration.trackers().bfdInstances(), config, context);
  }
}
