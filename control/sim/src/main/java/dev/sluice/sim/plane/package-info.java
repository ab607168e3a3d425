/**
 * An in-memory model of the data plane, which treats connections as the eBPF plane does.
 *
 * <p>{@code MemoryPlane} is the entry point. It applies the director's service table to a {@code
 * MemoryServiceSet}, and passes each client packet to {@code MemoryPlaneForwarder}. The forwarder
 * finds the flow in the {@code MemoryConnectionTable} or has {@code ServerPicker} choose a server,
 * and returns a {@code MemoryPlaneVerdict}. {@code MemoryConnectionStore} exposes the table to
 * connection sync. Everything runs on the simulation's thread.
 */
@NullMarked
package dev.sluice.sim.plane;

import org.jspecify.annotations.NullMarked;
