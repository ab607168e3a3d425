package dev.sluice.sim.cluster;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.lifecycle.InstanceIdentity;
import dev.sluice.vrrp.lifecycle.ManagedInstance;
import dev.sluice.vrrp.lifecycle.VrrpInstancesPlan;
import dev.sluice.vrrp.machine.InstanceSettings;
import java.net.InetAddress;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The simulator's state for one VRRP instance: where the instance is attached to the network, and
 * which addresses it has in the simulated kernel. {@link SimulatedVrrpThread} creates it for the
 * real VRRP life cycle. The nested {@link Endpoint} stands in for the packet codec, and decides
 * whether an advert reaches an instance and is accepted.
 */
final class SimulatedVrrpInstance extends ManagedInstance {
  /**
   * The instance's identity on the network. A reload replaces the object, so that adverts in
   * transit keep the old settings.
   */
  Endpoint endpoint;

  /** The addresses that the instance has added to the kernel as MASTER. */
  List<InetAddress> acquired = List.of();

  /**
   * The addresses that a previous daemon left in the kernel, and that this instance keeps there.
   */
  List<InetAddress> adopted = List.of();

  SimulatedVrrpInstance(VrrpInstancesPlan.Instance plan, HostSpec host) {
    super(plan);
    endpoint = createEndpoint(host);
  }

  Endpoint createEndpoint(HostSpec host) {
    return new Endpoint(
        config(),
        plan().settings(),
        host.ports().apply(config()),
        Stream.concat(facts().addresses().stream(), facts().excluded().stream()).toList(),
        InstanceIdentity.wireIdentity(config()));
  }

  /** Returns the addresses that the instance owns when it is MASTER. */
  List<InetAddress> addresses() {
    return endpoint.addresses();
  }

  /** The settings and the network attachment of an instance, as far as they affect its adverts. */
  record Endpoint(
      VrrpInstance config,
      InstanceSettings settings,
      HostSpec.Port port,
      List<InetAddress> addresses,
      String identity) {
    /** Returns whether this instance's adverts are addressed to the other instance. */
    boolean reaches(Endpoint to) {
      return config.virtualRouterId() == to.config.virtualRouterId()
          && InstanceIdentity.isIpv6(config) == InstanceIdentity.isIpv6(to.config)
          && config.unicast() == to.config.unicast()
          && port.link().equals(to.port.link())
          && (!config.unicast()
              || config.transport().unicastPeers().stream()
                  .anyMatch(peer -> peer.address().equals(to.port.source())));
    }

    /**
     * Returns why the real decoder would drop the adverts of another instance, or null if it would
     * accept them.
     */
    @Nullable String dropReason(Endpoint from) {
      if (from.settings.version() != settings.version()) {
        return "version " + from.settings.version() + ", expected " + settings.version();
      }
      if (!from.config.adverts().authentication().equals(config.adverts().authentication())) {
        return "its authentication is another one";
      }
      long remote = from.settings.advertIntervalNanos();
      if (settings.version() == 2 && remote != settings.advertIntervalNanos()) {
        return "advert interval %d s, expected %d s"
            .formatted(
                remote / DiscreteEventScheduler.SECOND,
                settings.advertIntervalNanos() / DiscreteEventScheduler.SECOND);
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
