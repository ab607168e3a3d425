/** VRRP, compared with keepalived: outages, the cost of many instances, punctuality. */
@NullMarked
package dev.sluice.bench.vrrp;

import org.jspecify.annotations.NullMarked;
