/**
 * The messages of a rollout, in which {@code apply --all} or {@code rollback --all} changes the
 * configuration on all directors of a cluster. The command sends {@code Step}s to an agent on each
 * director, and the agent gets records such as {@code RunningFiles} and {@code ChangePreview} from
 * its local daemon. The directors may run different versions, so many components are null if an
 * older version sent the record.
 */
@NullMarked
package dev.sluice.api.rollout;

import org.jspecify.annotations.NullMarked;
