package dev.sluice.vrrp.lifecycle;

import java.net.InetAddress;
import java.util.List;

/**
 * Adds and removes the kernel objects of VRRP instances: their virtual addresses, routes and rules.
 *
 * <p>An instance <em>acquires</em> its objects when it becomes MASTER, and <em>releases</em> them
 * when it leaves that state. A new instance may also <em>adopt</em> objects that a killed daemon
 * left in the kernel, which keeps them there until the election is decided. The Linux driver and
 * the simulator implement this interface, and {@link VrrpLifecycle} calls it on the VRRP thread.
 *
 * <p>The type parameter is the host's subclass of {@link ManagedInstance}.
 */
public interface KernelObjectInstaller<I extends ManagedInstance> {
  /**
   * Adds the objects of an instance that becomes MASTER. Objects that it had adopted count as
   * acquired from then on.
   */
  void acquire(I instance);

  /**
   * Applies a reload to a MASTER: removes its obsolete objects, adds its new ones, and sends
   * gratuitous ARP for the new addresses.
   */
  void update(I instance);

  /**
   * Removes an instance's objects, including adopted ones. During a reload the removal is deferred
   * until the reload ends, because a new instance may adopt the objects.
   */
  void release(I instance, String cause);

  /**
   * Removes an instance's objects like {@link #release}, but keeps the given addresses. The routes
   * and rules stay only if all addresses stay.
   */
  void keepOnly(I instance, List<InetAddress> addresses, String cause);

  /**
   * Adopts the instance's objects that a previous daemon left in the kernel, without renewing their
   * lease. Returns false if there are none.
   */
  boolean adopt(I instance);

  /**
   * Adopts, like {@link #adopt}, the routes and rules that a reload has just added to the instance.
   */
  default boolean adoptAddedRoutesAndRules(I instance) {
    return false;
  }

  /**
   * Returns whether an instance has adopted objects that it has neither acquired nor released yet.
   */
  boolean hasAdopted(I instance);

  /** Returns whether the kernel has all addresses of an instance. */
  boolean hasAllAddresses(I instance);

  /** Returns whether any address of the instance has a finite lifetime in the kernel. */
  boolean isLeased(I instance);

  /** Signals that {@link ManagedInstance#leaseSeconds} may have changed. */
  default void onLeaseChanged(I instance) {}
}
