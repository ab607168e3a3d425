package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.Context;

/** Warnings about VRRP instances, each alone and all together. */
public final class VrrpLint {
  private VrrpLint() {}

  public static void run(
      ConfigurationBuilder config, Configuration configuration, Context context) {
    new ElectionLint(config, configuration, context).run();
    new InstanceLint(config, configuration, context).run();
    OwnAddressLint.judge(configuration.vrrpInstances(), config, context);
    DirectorNetworkLint.judge(config, configuration, context);
    PeerLint.judge(
        configuration.vrrpInstances(), configuration.trackers().bfdInstances(), config, context);
  }
}
