package dev.sluice.sim.cluster;

import dev.sluice.vrrp.lifecycle.KernelObjectInstaller;
import java.net.InetAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Adds and removes the VIPs of a daemon's VRRP instances in the simulated {@link
 * SimulatedHostKernel}, and reports gratuitous ARP for them. The real VRRP life cycle calls it, on
 * the simulated {@link SimulatedVrrpThread}, in place of the code that uses netlink. An address
 * stays in the kernel as long as some instance has acquired it or has adopted it from a previous
 * daemon.
 */
final class SimulatedVipManager implements KernelObjectInstaller<SimulatedVrrpInstance> {
  /** How often an address is renewed within one lease period. */
  private static final int RENEWALS_PER_LEASE = 3;

  private final SimulatedHost host;
  private final SimulatedHostKernel kernel;
  private final Set<SimulatedVrrpInstance> owners = new LinkedHashSet<>();
  private boolean reloading;

  /** When all leases were last renewed out of turn. */
  private long renewedAt;

  SimulatedVipManager(SimulatedHost host) {
    this.host = host;
    this.kernel = host.kernel;
  }

  /** Runs a start or reload, and only then removes the addresses without an owner. */
  void reload(Runnable change) {
    reloading = true;
    change.run();
    reloading = false;
    removeUnowned();
  }

  private void removeUnowned() {
    for (InetAddress address : kernel.vrrpAddresses()) {
      if (!reloading && !isOwned(address)) {
        kernel.remove(address);
      }
    }
  }

  private boolean isOwned(InetAddress address) {
    return owners.stream()
        .anyMatch(one -> one.acquired.contains(address) || one.adopted.contains(address));
  }

  @Override
  public void acquire(SimulatedVrrpInstance instance) {
    owners.add(instance);
    instance.adopted = List.of();
    instance.acquired = instance.addresses();
    instance.acquired.forEach(kernel::add);
    removeUnowned();
  }

  @Override
  public void update(SimulatedVrrpInstance instance) {
    List<InetAddress> added =
        instance.addresses().stream().filter(address -> !kernel.holds(address)).toList();
    acquire(instance);
    sendGarp(instance, added);
  }

  @Override
  public void release(SimulatedVrrpInstance instance, String cause) {
    owners.remove(instance);
    instance.acquired = List.of();
    instance.adopted = List.of();
    removeUnowned();
  }

  @Override
  public void keepOnly(SimulatedVrrpInstance instance, List<InetAddress> addresses, String cause) {
    instance.acquired = addresses;
    removeUnowned();
  }

  @Override
  public boolean adopt(SimulatedVrrpInstance instance) {
    instance.adopted =
        instance.addresses().stream().filter(one -> kernel.holds(one) && !isOwned(one)).toList();
    owners.add(instance);
    return hasAdopted(instance);
  }

  @Override
  public boolean hasAdopted(SimulatedVrrpInstance instance) {
    return !instance.adopted.isEmpty();
  }

  @Override
  public boolean hasAllAddresses(SimulatedVrrpInstance instance) {
    return instance.addresses().stream().allMatch(kernel::holds);
  }

  @Override
  public boolean isLeased(SimulatedVrrpInstance instance) {
    return instance.addresses().stream().anyMatch(kernel::expires);
  }

  void sendGarp(SimulatedVrrpInstance instance) {
    sendGarp(instance, instance.acquired);
  }

  private void sendGarp(SimulatedVrrpInstance instance, List<InetAddress> addresses) {
    for (InetAddress address : addresses) {
      if (kernel.holds(address) && kernel.isUp(instance.config().interfaceName())) {
        host.cluster.observer.gratuitousArp(host, address);
      }
    }
  }

  void renewLeases() {
    renewedAt = host.cluster.now();
  }

  /**
   * Schedules the expiry of all leased VIPs. A random part of the renewal interval has already
   * passed.
   */
  void stopRenewingLeases() {
    for (SimulatedVrrpInstance instance : owners) {
      long lease = instance.leaseSeconds() * DiscreteEventScheduler.SECOND;
      if (lease > 0) {
        long lastRenewal = host.cluster.now() - host.random.nextLong(lease / RENEWALS_PER_LEASE);
        long end = Math.max(lastRenewal, renewedAt) + lease;
        instance.acquired.forEach(address -> kernel.expire(address, end));
      }
    }
  }

  /**
   * Renews the leases after a freeze, and adds the expired addresses again. Gratuitous ARP is sent
   * for them unless {@code silently} matches the instance.
   */
  void restore(Predicate<SimulatedVrrpInstance> silently) {
    for (SimulatedVrrpInstance instance : owners) {
      List<InetAddress> lost =
          instance.acquired.stream().filter(address -> !kernel.holds(address)).toList();
      instance.acquired.forEach(kernel::add);
      if (!silently.test(instance)) {
        sendGarp(instance, lost);
      }
    }
  }
}
