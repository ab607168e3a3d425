/**
 * Measures a daemon with thousands of virtual servers: the time of a start, of a reload and of the
 * listing commands, and their effect on VRRP adverts.
 */
@NullMarked
package dev.sluice.bench.scale;

import org.jspecify.annotations.NullMarked;
