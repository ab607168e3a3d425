/**
 * Handles runtime overrides: changes made by commands, such as a drain or a new weight, which take
 * precedence over the configuration file.
 *
 * <p>{@link ChangeCommandHandler} passes each command from the request's thread to the director,
 * which validates and applies it on the core thread. {@link OverrideStore} writes the resulting
 * overrides to disk, and restores them at the next start. {@link ServerStateWaitHandler} serves
 * requests that wait for an override to take effect, such as a drain to finish.
 */
@NullMarked
package dev.sluice.daemon.override;

import org.jspecify.annotations.NullMarked;
