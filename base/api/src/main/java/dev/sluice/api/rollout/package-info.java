/** What {@code apply --all} exchanges with its agents, and they with their daemons. */
@NullMarked
package dev.sluice.api.rollout;

import org.jspecify.annotations.NullMarked;
