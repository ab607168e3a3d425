/** Measures the outage that clients see in a VRRP failover, for sluice and for keepalived. */
@NullMarked
package dev.sluice.bench.vrrp;

import org.jspecify.annotations.NullMarked;
