/** The plane as the daemon has it: it begins small, and a larger one takes its place in time. */
@org.jspecify.annotations.NullMarked
package dev.sluice.plane.xdp.growth;
