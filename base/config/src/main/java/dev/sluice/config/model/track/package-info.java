/**
 * The configuration records for trackers: the interfaces, scripts, files, processes, programs and
 * BFD sessions that a VRRP instance monitors. {@link TrackerDefs} holds their definitions, and
 * {@link Tracking} lists those that one instance or sync group uses.
 */
@NullMarked
package dev.sluice.config.model.track;

import org.jspecify.annotations.NullMarked;
