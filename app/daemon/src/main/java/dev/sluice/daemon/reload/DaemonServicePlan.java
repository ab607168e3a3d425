package dev.sluice.daemon.reload;

import dev.sluice.config.model.Configuration;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.hooks.script.DefaultScriptUser;

/** Tells a command which services a daemon on this host would run, and as which script user. */
public final class DaemonServicePlan {
  private DaemonServicePlan() {}

  public static ServicePlan of(Configuration configuration) {
    return ServicePlan.of(
        configuration, true, true, DefaultScriptUser.defaultUser(configuration.global()));
  }
}
