/**
 * The contract between the daemon and a data plane, the code in the kernel that forwards packets.
 * The modules {@code plane-xdp} (eBPF) and {@code plane-ipvs} implement it.
 *
 * <p>The daemon opens a {@link dev.sluice.lvs.DataPlane} with a {@link
 * dev.sluice.lvs.PlaneFactory}, and configures it with a {@link dev.sluice.lvs.PlaneSpec}. Whenever
 * services or servers change, it applies the complete desired {@link dev.sluice.lvs.ServiceTable}
 * on its core thread. The data plane reports back through counters, {@link
 * dev.sluice.lvs.PlaneEvent} notifications and {@link dev.sluice.lvs.PlaneWarning} values.
 */
@NullMarked
package dev.sluice.lvs;

import org.jspecify.annotations.NullMarked;
