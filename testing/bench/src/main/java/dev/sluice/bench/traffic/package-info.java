/**
 * Measures end-to-end packet rates, throughput and connection rates through a director in network
 * namespaces. sluice is compared with plain routing, nftables, HAProxy and nginx.
 */
@NullMarked
package dev.sluice.bench.traffic;

import org.jspecify.annotations.NullMarked;
