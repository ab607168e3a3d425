package dev.sluice.lvs;

import java.util.concurrent.Executor;

/**
 * Opens a data plane, either sluice's eBPF programs or the kernel's IPVS. Opening may take seconds,
 * so the daemon does it on a separate thread, and then hands the {@link DataPlane} to its core
 * thread.
 */
public interface PlaneFactory {
  /**
   * Takes over the data plane that already forwards on this host, or creates one. This may take
   * seconds. If the thread is interrupted meanwhile, everything stays as it was.
   *
   * @param spec the data plane's part of the active configuration
   * @param owner runs tasks on the thread that will own the data plane
   * @throws PlaneException if this host cannot run the data plane; the message says how to fix that
   * @throws java.util.concurrent.CancellationException if the thread was interrupted
   */
  DataPlane open(PlaneSpec spec, Executor owner);

  /** Returns whether the data plane of a killed daemon is still forwarding. */
  boolean hasLeftoverPlane();
}
