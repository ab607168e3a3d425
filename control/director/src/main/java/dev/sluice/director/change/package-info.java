/**
 * Executes runtime changes, such as drains, weights and client blocks, as transactions on the
 * daemon's core thread.
 *
 * <p>{@link RuntimeChangeManager} takes one command at a time. It validates the command ({@link
 * ClientBlockValidator} for client blocks), computes the new overrides with the classes of the
 * package {@code override}, and applies them tentatively. If the data plane accepts the resulting
 * table, the change is stored, shared with the peers and counted as a new generation. Otherwise it
 * is rolled back. {@link OverrideDiff} describes the change for the response and the event log.
 *
 * <p>{@link ReplacedServiceTracker} removes the overrides of Kubernetes Services that no longer
 * exist.
 */
@NullMarked
package dev.sluice.director.change;

import org.jspecify.annotations.NullMarked;
