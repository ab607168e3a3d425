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

/**
 * The part of an instance's published status that comes from the configuration, and so changes only
 * with a reload. The life cycle computes it once per configuration, and {@link #status} combines it
 * with the current protocol state.
 *
 * @param group the name of the instance's sync group, or null if it has none
 * @param interfaceName the instance's interface, or empty if none is configured
 * @param addresses the virtual addresses that the adverts list
 * @param excluded the virtual addresses that the adverts do not list
 */
public record StaticInstanceStatus(
    String name,
    @Nullable String group,
    int virtualRouterId,
    String interfaceName,
    List<InetAddress> addresses,
    List<InetAddress> excluded,
    Duration advertInterval) {
  public StaticInstanceStatus {
    addresses = List.copyOf(addresses);
    excluded = List.copyOf(excluded);
  }

  /** Extracts the static status from an instance's configuration. */
  public static StaticInstanceStatus of(VrrpInstance config, @Nullable String group) {
    return new StaticInstanceStatus(
        config.name(),
        group,
        config.virtualRouterId(),
        Objects.requireNonNullElse(config.interfaceName(), ""),
        config.held().addresses().stream().map(VirtualAddress::address).toList(),
        config.held().excludedAddresses().stream().map(VirtualAddress::address).toList(),
        config.timing().advertInterval());
  }

  /**
   * Builds the instance's complete status from this record and from its state in the router.
   *
   * @param standbyRequestedAt when an operator last put the instance on standby, so that another
   *     router is master; included only while the standby lasts
   */
  public VrrpStatus.Instance status(
      VrrpRouter router, @Nullable Instant standbyRequestedAt, boolean onlyCopies) {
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
        state.isStandby() ? standbyRequestedAt : null,
        state.isResigning(),
        router.masterTerms(name),
        router.recoveries(name),
        onlyCopies);
  }

  /**
   * Returns whether both states result in the same {@link #status}. This method runs for every
   * advert, so it must be cheap.
   */
  static boolean sameStatus(InstanceState first, InstanceState second) {
    return first.kind() == second.kind()
        && first.effectivePriority() == second.effectivePriority()
        && first.masterPriority() == second.masterPriority()
        && Objects.equals(first.master(), second.master())
        && first.isStandby() == second.isStandby()
        && first.isResigning() == second.isResigning();
  }
}
