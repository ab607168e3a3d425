/**
 * Simulates the hosts of a sluice cluster, deterministically and on the caller's thread.
 *
 * <p>A {@code SimulatedCluster} holds the {@code SimulatedHost}s and a {@code
 * DiscreteEventScheduler}. Each host has a {@code SimulatedHostKernel} and files, and may run a
 * {@code SimulatedDaemon}. The daemon runs the real director and the real state machines of VRRP,
 * BFD, connection sync and the health checks. Only their sockets, timers and threads are simulated;
 * a thread is a task queue with a seeded delay.
 *
 * <p>Callers inject faults through {@code SimulatedHost}, decide through {@code
 * NetworkReachability} which packets arrive, and receive all events as a {@code ClusterObserver}.
 */
@NullMarked
package dev.sluice.sim.cluster;

import org.jspecify.annotations.NullMarked;
