/** Changes the files of all directors: {@code apply --all} and {@code rollback --all}. */
@NullMarked
package dev.sluice.cli.rollout;

import org.jspecify.annotations.NullMarked;
