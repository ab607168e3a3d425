package dev.sluice.vrrp.machine;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The part of an instance's status that only a reload changes. */
public record InstanceFacts(
    String name,
    @Nullable String group,
    int virtualRouterId,
    String interfaceName,
    List<InetAddress> addresses,
    List<InetAddress> excluded,
    Duration advertInterval) {
  public InstanceFacts {
    addresses = List.copyOf(addresses);
    excluded = List.copyOf(excluded);
  }

  /** The facts of a configured instance. */
  public static InstanceFacts of(VrrpInstance config, @Nullable String group) {
    return new InstanceFacts(
        config.name(),
        group,
        config.virtualRouterId(),
        Objects.requireNonNullElse(config.interfaceName(), ""),
        config.held().addresses().stream().map(VirtualAddress::address).toList(),
        config.held().excludedAddresses().stream().map(VirtualAddress::address).toList(),
        config.timing().advertInterval());
  }

  /**
   * The instance's status in the router that runs it.
   *
   * @param toldToLeave the time of an operator's last order to leave; shown while that is active
   */
  public VrrpStatus.Instance status(VrrpRouter router, @Nullable Instant toldToLeave) {
    InstanceState state = router.state(name);
    return new VrrpStatus.Instance(
        name,
        group,
        virtualRouterId,
        interfaceName,
        state.kind(),
        state.effectivePriority(),
        addresses,
        excluded,
        state.master(),
        state.masterPriority(),
        advertInterval,
        state.standsBack() ? toldToLeave : null,
        state.offering(),
        router.terms(name),
        router.recoveries(name));
  }

  /** Whether both states give the same {@link #status}. Runs for every advert. */
  static boolean sameStatus(InstanceState one, InstanceState other) {
    return one.kind() == other.kind()
        && one.effectivePriority() == other.effectivePriority()
        && one.masterPriority() == other.masterPriority()
        && Objects.equals(one.master(), other.master())
        && one.standsBack() == other.standsBack()
        && one.offering() == other.offering();
  }
}
