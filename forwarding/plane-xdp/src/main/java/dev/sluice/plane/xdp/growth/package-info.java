/**
 * Lets the eBPF plane start small and grow. BPF maps cannot be resized, so the plane grows by being
 * replaced with a larger one, without losing connections.
 *
 * <p>The daemon opens the plane through {@link XdpPlaneFactory}, and gets a {@link GrowingPlane}.
 * {@link PlaneSizing} derives the initial and the maximum size from the configuration and the
 * host's memory. After each service table and once per second, {@link GrowthPolicy} computes the
 * size that is needed. If that is larger than the current size, a successor is loaded and filled on
 * background threads, and then takes over on the thread that owns the plane. {@link PlaneFdWatcher}
 * wakes that thread when the kernel has a notification for the current plane.
 */
@org.jspecify.annotations.NullMarked
package dev.sluice.plane.xdp.growth;
