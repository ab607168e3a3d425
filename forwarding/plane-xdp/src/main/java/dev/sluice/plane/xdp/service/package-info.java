/** Writes services, real servers and schedules into the maps, and reads their counters. */
@NullMarked
package dev.sluice.plane.xdp.service;

import org.jspecify.annotations.NullMarked;
