package dev.sluice.vrrp.driver;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.vrrp.driver.kernel.KernelRequestBuilder;
import dev.sluice.vrrp.lifecycle.KernelObjectInstaller;
import dev.sluice.vrrp.objects.KernelObject;
import java.net.InetAddress;
import java.util.List;

/**
 * The Linux implementation of {@link KernelObjectInstaller}, through which the VRRP lifecycle adds
 * and removes an instance's addresses, routes and rules. An instance acquires these objects when it
 * becomes MASTER, and releases them when it leaves MASTER. To adopt objects is to keep those of a
 * killed daemon in place until the election is decided.
 *
 * <p>The methods only update the desired state in {@code KernelObjectManager}. The kernel is
 * changed in one batch at the end of the loop iteration. {@link VrrpEventLoop} creates this object,
 * which is used only on the VRRP thread.
 */
final class LinuxKernelObjectInstaller implements KernelObjectInstaller<RunningInstance> {
  private final VrrpEventLoop engine;

  LinuxKernelObjectInstaller(VrrpEventLoop engine) {
    this.engine = engine;
  }

  /** Returns the routes and rules among the given objects. */
  static List<KernelObject> routesAndRules(List<KernelObject> objects) {
    return objects.stream().filter(object -> !(object instanceof KernelObject.Address)).toList();
  }

  @Override
  public void acquire(RunningInstance running) {
    engine.kernelObjects.setDesired(running.name(), running.objects(), false, "MASTER");
  }

  @Override
  public void update(RunningInstance running) {
    engine.kernelObjects.setDesired(
        running.name(), running.objects(), true, "no longer configured");
  }

  @Override
  public void release(RunningInstance running, String cause) {
    engine.kernelObjects.release(running.name(), cause);
  }

  @Override
  public void keepOnly(RunningInstance running, List<InetAddress> addresses, String cause) {
    List<KernelObject> all = running.objects();
    List<KernelObject> kept =
        all.stream()
            .filter(object ->
                object instanceof KernelObject.Address a
                    && addresses.contains(a.config().address()))
            .toList();
    // Keep the routes and rules only if all addresses stay, because a route may depend on an
    // address that is removed.
    boolean keepsAllAddresses = kept.size() + routesAndRules(all).size() == all.size();
    engine.kernelObjects.setDesired(running.name(), keepsAllAddresses ? all : kept, false, cause);
  }

  @Override
  public boolean adopt(RunningInstance running) {
    return engine.kernelObjects.adopt(running.name(), running.objects(), running.sourceAddress());
  }

  @Override
  public boolean adoptAddedRoutesAndRules(RunningInstance running) {
    return engine.kernelObjects.adopt(running.name(), routesAndRules(running.addedObjects()), null);
  }

  @Override
  public boolean hasAdopted(RunningInstance running) {
    return engine.kernelObjects.hasAdopted(running.name());
  }

  @Override
  public boolean hasAllAddresses(RunningInstance running) {
    for (KernelObject object : running.objects()) {
      if (object instanceof KernelObject.Address(String device, VirtualAddress address)
          && !engine.interfaces.hasAddress(
              device, address.address(), KernelRequestBuilder.kernelPrefixLength(address))) {
        return false;
      }
    }
    return true;
  }

  @Override
  public boolean isLeased(RunningInstance running) {
    return engine.kernelObjects.hasLease(running.objects());
  }

  @Override
  public void onLeaseChanged(RunningInstance running) {
    engine.kernelObjects.onLeaseChanged(running.name());
  }
}
