package dev.sluice.plane.ipvs;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneFactory;
import dev.sluice.lvs.PlaneSpec;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * Opens the data plane that uses the kernel's IPVS, in the network namespace of the calling thread.
 * It also detects and removes the IPVS entries that a killed daemon has left behind. The daemon
 * uses this factory when IPVS is chosen instead of the eBPF data plane. The factory has no mutable
 * state, so any thread may call it.
 */
public final class IpvsPlaneFactory implements PlaneFactory {
  private static final VirtualServer.Key PROBED_SERVICE =
      new VirtualServer.Key(InetAddress.ofLiteral("100::1"), 9, Protocol.TCP, 0);

  private final Path runtimeDir;
  private final boolean keepsHostDefaults;

  /**
   * Creates the factory without accessing the kernel.
   *
   * @param runtimeDir the directory in which a data plane records which IPVS entries it has created
   */
  public IpvsPlaneFactory(Path runtimeDir) {
    this(runtimeDir, false);
  }

  private IpvsPlaneFactory(Path runtimeDir, boolean keepsHostDefaults) {
    this.runtimeDir = runtimeDir;
    this.keepsHostDefaults = keepsHostDefaults;
  }

  /**
   * Returns a factory whose planes leave {@code expire_nodest_conn} as the host has it. As under
   * keepalived, connections then survive a check that fails briefly, and a restart of the daemon.
   */
  public IpvsPlaneFactory keepingHostDefaults() {
    return new IpvsPlaneFactory(runtimeDir, true);
  }

  /**
   * Returns why this process cannot use IPVS and how to fix that, or empty if it can. As a side
   * effect, the check loads the module {@code ip_vs}.
   */
  public static Optional<String> unavailableReason() {
    try (IpvsNetlinkClient kernel = IpvsNetlinkClient.open()) {
      var _ = kernel.info();
      return Optional.empty();
    } catch (SyscallException e) {
      return Optional.of(IpvsOperatorMessages.unavailable(e));
    }
  }

  /**
   * Asks the kernel for a scheduler, which loads its module.
   *
   * @return what to do if the kernel lacks it; empty if it has it, or cannot be asked
   */
  public static Optional<String> remedyIfMissing(String scheduler) {
    // The kernel looks for the scheduler before it refuses this prefix, so nothing is ever added.
    var invalid = new KernelService(PROBED_SERVICE, scheduler, 0, 0, /* clientPrefix= */ 0, null);
    try (IpvsNetlinkClient kernel = IpvsNetlinkClient.open()) {
      return kernel.change(List.of(new KernelChange.AddService(invalid))).stream()
          .filter(refused -> refused.errno() == Errno.ENOENT)
          .map(_ -> UnsupportedServiceFinder.moduleRemedy(scheduler))
          .findAny();
    } catch (SyscallException _) {
      return Optional.empty();
    }
  }

  /**
   * Opens the data plane. The kernel's entries and settings do not change until a configuration or
   * a table is applied.
   */
  @Override
  public DataPlane open(PlaneSpec spec, Executor owner) {
    return open(OwnedIpvsEntries.load(runtimeDir), owner);
  }

  private DataPlane open(OwnedIpvsEntries managed, Executor owner) {
    IpvsNetlinkClient kernel = null;
    try {
      kernel = IpvsNetlinkClient.open();
      var plane =
          new IpvsPlane(
              kernel, managed, Thread.ofPlatform().name("sluice-ipvs-list").daemon()::start, owner);
      if (keepsHostDefaults) {
        plane.keepHostDefaults();
      }
      return plane;
    } catch (SyscallException e) {
      if (kernel != null) {
        kernel.close();
      }
      throw new PlaneException(IpvsOperatorMessages.unavailable(e), e);
    }
  }

  @Override
  public boolean hasLeftoverPlane() {
    OwnedIpvsEntries managed = OwnedIpvsEntries.load(runtimeDir);
    if (managed.services().isEmpty()) {
      return false;
    }
    try (IpvsNetlinkClient kernel = IpvsNetlinkClient.open()) {
      return IpvsPlane.forwards(kernel, managed);
    } catch (SyscallException _) {
      return false;
    }
  }

  /**
   * Removes the services of a killed daemon, and restores the host's settings. Entries of other
   * programs stay. If nothing was left behind, the kernel is not accessed.
   *
   * @throws PlaneException if the kernel refuses
   */
  public void removeLeftoverPlane() {
    OwnedIpvsEntries managed = OwnedIpvsEntries.load(runtimeDir);
    if (!managed.isEmpty()) {
      try (DataPlane plane = open(managed, Runnable::run)) {
        plane.remove();
      }
    }
  }
}
