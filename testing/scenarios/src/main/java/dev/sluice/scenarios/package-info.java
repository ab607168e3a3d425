/**
 * Fixtures for the tests and benchmarks that run real daemons in network namespaces. The package
 * has a pair of directors, configuration blocks, a packet capture, a ping probe, FRR as a peer, and
 * a guest kernel with IPVS.
 */
@NullMarked
package dev.sluice.scenarios;

import org.jspecify.annotations.NullMarked;
