package dev.sluice.sim.cluster;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.lifecycle.InstanceIdentity;
import dev.sluice.vrrp.lifecycle.ManagedInstance;
import dev.sluice.vrrp.lifecycle.RouterPlan;
import dev.sluice.vrrp.machine.InstanceSettings;
import java.net.InetAddress;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A VRRP instance on a simulated machine. */
final class SimulatedInstance extends ManagedInstance {
  /** Replaced by a reload, so that adverts under way stay as they were sent. */
  Endpoint endpoint;

  /** The addresses that it has put into the kernel as MASTER. */
  List<InetAddress> acquired = List.of();

  /** The addresses that it keeps from a predecessor. */
  List<InetAddress> adopted = List.of();

  SimulatedInstance(RouterPlan.Instance plan, MachineSpec machine) {
    super(plan);
    endpoint = locate(machine);
  }

  Endpoint locate(MachineSpec machine) {
    return new Endpoint(
        config(),
        plan().settings(),
        machine.ports().apply(config()),
        Stream.concat(facts().addresses().stream(), facts().excluded().stream()).toList(),
        InstanceIdentity.onWire(config()));
  }

  /** Those that it holds as MASTER. */
  List<InetAddress> addresses() {
    return endpoint.addresses();
  }

  /** The instance as the network sees it. */
  record Endpoint(
      VrrpInstance config,
      InstanceSettings settings,
      MachineSpec.Port port,
      List<InetAddress> addresses,
      String identity) {
    /** Whether this instance's adverts are addressed to another one. */
    boolean reaches(Endpoint to) {
      return config.virtualRouterId() == to.config.virtualRouterId()
          && InstanceIdentity.ipv6(config) == InstanceIdentity.ipv6(to.config)
          && config.unicast() == to.config.unicast()
          && port.link().equals(to.port.link())
          && (!config.unicast()
              || config.transport().unicastPeers().stream()
                  .anyMatch(peer -> peer.address().equals(to.port.source())));
    }

    /** Why the decoder would drop the adverts of another instance; null: it would not. */
    @Nullable String refusal(Endpoint from) {
      if (from.settings.version() != settings.version()) {
        return "version " + from.settings.version() + ", expected " + settings.version();
      }
      if (!from.config.adverts().authentication().equals(config.adverts().authentication())) {
        return "its authentication is another one";
      }
      long theirs = from.settings.advertIntervalNanos();
      if (settings.version() == 2 && theirs != settings.advertIntervalNanos()) {
        return "advert interval %d s, expected %d s"
            .formatted(
                theirs / Scheduler.SECOND, settings.advertIntervalNanos() / Scheduler.SECOND);
      }
      if (!from.addresses.isEmpty()
          && !addresses.isEmpty()
          && Collections.disjoint(from.addresses, addresses)) {
        return "none of its addresses is ours: another group";
      }
      return null;
    }
  }
}
