/**
 * Machines on one simulated clock. Each is the shell of a real director, with the real state
 * machines of VRRP, BFD, connection sync and the checks; threads are queues with a seeded delay.
 */
@NullMarked
package dev.sluice.sim.cluster;

import org.jspecify.annotations.NullMarked;
