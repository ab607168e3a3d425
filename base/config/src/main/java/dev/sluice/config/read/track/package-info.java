/**
 * Reads trackers: the scripts, files, processes, programs and BFD sessions that VRRP instances and
 * health checks monitor.
 *
 * <p>{@code TrackerDefinitionBlocks} declares the blocks that define trackers, and {@code
 * TrackBlockKeywords} declares the {@code track_*} blocks that refer to them. After parsing, {@code
 * TrackerWeightResolver} resolves the weights for each instance and sync group. All of this runs on
 * the loading thread.
 */
@NullMarked
package dev.sluice.config.read.track;

import org.jspecify.annotations.NullMarked;
