/**
 * Loads, attaches and pins BPF programs and maps for the eBPF data plane.
 *
 * <p>A {@link dev.sluice.linux.bpf.BpfLoadSpec} describes a compiled object file. Loading it goes
 * through {@code libbpf.so.1}, which handles relocations and BTF, and yields maps and programs.
 * Everything after that uses bpf(2) directly, except for attaching to clsact. {@link
 * dev.sluice.linux.bpf.BpfFs} pins objects, so that they outlive the daemon.
 *
 * <p>Objects own file descriptors, and the code that creates an object closes it. Objects may be
 * used from several threads, but only one thread at a time may drain a {@link
 * dev.sluice.linux.bpf.BpfRingBufferReader}. Network devices are identified by their index in the
 * calling thread's network namespace.
 */
@NullMarked
package dev.sluice.linux.bpf;

import org.jspecify.annotations.NullMarked;
