package dev.sluice.vrrp.simulation;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.lifecycle.ManagedInstance;
import dev.sluice.vrrp.lifecycle.VrrpInstancesPlan;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.VrrpRouter.GroupSpec;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** An instance of a {@link SimulatedRouter}. */
final class SimulatedInstance extends ManagedInstance {
  private static final VrrpInstance IPV4 = template("192.0.2.100");
  private static final VrrpInstance IPV6 = template("fe80::100");

  /** Its place in the router's spec. */
  final int index;

  boolean adopted;

  SimulatedInstance(VrrpInstancesPlan.Instance plan, int index) {
    super(plan);
    this.index = index;
  }

  private static VrrpInstance template(String address) {
    String file =
        """
        global_defs {
          dynamic_interfaces
        }
        vrrp_instance template {
          interface eth0
          virtual_router_id 1
          virtual_ipaddress {
            %s
          }
        }
        """
            .formatted(address);
    return ConfigLoader.parse("template", file, ConfigEnvironment.ofThisHost("test"))
        .configuration()
        .vrrpInstances()
        .getFirst();
  }

  /** Random settings have no file, so a template gets their name, ID and timers. */
  static VrrpInstancesPlan.Instance planOf(
      ClusterSpec.Instance spec, InstanceSettings settings, @Nullable GroupSpec group) {
    VrrpInstance base = spec.family() == 4 ? IPV4 : IPV6;
    var timing =
        new VrrpInstance.Timing(
            Duration.ofNanos(settings.advertIntervalNanos()),
            settings.downTimerAdverts(),
            Duration.ofNanos(settings.preemptDelayNanos()),
            settings.fastRelease(),
            spec.fastFailover(),
            settings.timerExpiredBackup());
    var config =
        new VrrpInstance(
            settings.name(),
            spec.virtualRouterId(),
            base.link(),
            base.transport(),
            base.adverts(),
            timing,
            base.election(),
            base.held(),
            base.tracking(),
            base.notification());
    return new VrrpInstancesPlan.Instance(
        config, settings, group == null ? null : group.name(), spec.tracked());
  }
}
