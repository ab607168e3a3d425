package dev.sluice.plane.ipvs;

import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneFactory;
import dev.sluice.lvs.PlaneSpec;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Executor;

/** Makes planes of the kernel's IPVS, in the network namespace of the calling thread. */
public final class IpvsPlaneFactory implements PlaneFactory {
  private final Path runtimeDir;

  /**
   * Makes none yet, and asks the kernel nothing.
   *
   * @param runtimeDir where a plane notes which entries are its own
   */
  public IpvsPlaneFactory(Path runtimeDir) {
    this.runtimeDir = runtimeDir;
  }

  /**
   * Why this process cannot use IPVS, with the remedy; empty: it can. The question loads {@code
   * ip_vs}.
   */
  public static Optional<String> lacking() {
    try (KernelIpvs kernel = KernelIpvs.open()) {
      var _ = kernel.info();
      return Optional.empty();
    } catch (SyscallException e) {
      return Optional.of(IpvsTexts.lacking(e));
    }
  }

  /** Changes nothing in the kernel: that begins with the plane's configuration and table. */
  @Override
  public Plane open(PlaneSpec spec, Executor owner) {
    return open(OwnEntries.in(runtimeDir), owner);
  }

  private static Plane open(OwnEntries own, Executor owner) {
    KernelIpvs kernel = null;
    try {
      kernel = KernelIpvs.open();
      return new IpvsPlane(
          kernel, own, Thread.ofPlatform().name("sluice-ipvs-list").daemon()::start, owner);
    } catch (SyscallException e) {
      if (kernel != null) {
        kernel.close();
      }
      throw new PlaneException(IpvsTexts.lacking(e), e);
    }
  }

  @Override
  public boolean isLeftBehind() {
    OwnEntries own = OwnEntries.in(runtimeDir);
    if (own.services().isEmpty()) {
      return false;
    }
    try (KernelIpvs kernel = KernelIpvs.open()) {
      return IpvsPlane.forwards(kernel, own);
    } catch (SyscallException _) {
      return false;
    }
  }

  /**
   * Removes the services of a killed daemon, and gives the machine its settings back. Entries of
   * others stay; where nothing was left the kernel is not asked.
   *
   * @throws PlaneException when the kernel refuses
   */
  public void removeLeftBehind() {
    OwnEntries own = OwnEntries.in(runtimeDir);
    if (!own.isEmpty()) {
      try (Plane plane = open(own, Runnable::run)) {
        plane.remove();
      }
    }
  }
}
