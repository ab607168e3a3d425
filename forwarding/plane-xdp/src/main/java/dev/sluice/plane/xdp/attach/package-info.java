/**
 * Attaches the plane's BPF programs to network devices, and pins the links so that forwarding
 * survives the daemon.
 *
 * <ol>
 *   <li>{@code XdpPlane} calls {@link DeviceAttachmentMonitor} after each service table, after each
 *       change of the network, and once per second. That class reads the host's devices by netlink.
 *   <li>{@link HookPolicy} and {@link HookChoice} decide which devices need a program, and which
 *       hooks to try: native XDP, generic XDP, tcx or clsact.
 *   <li>{@link AttachmentManager} tries those hooks in order, and publishes the outcome for {@code
 *       sluice status}. {@link HookLinks} creates or adopts the BPF links, and pins them in the
 *       {@link PinDirectory}.
 *   <li>{@link LocalTrafficHooks} and {@link SyncRecordHook} attach further programs, for clients
 *       and servers on this host and for connection sync. {@link ForeignProgramMonitor} warns of
 *       other programs that get the packets first.
 * </ol>
 *
 * <p>Everything runs on the thread that owns the plane. The status may be read from any thread.
 */
@NullMarked
package dev.sluice.plane.xdp.attach;

import org.jspecify.annotations.NullMarked;
