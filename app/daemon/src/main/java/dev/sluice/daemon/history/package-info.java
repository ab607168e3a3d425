/**
 * The configuration files of one director: their history, and how they are replaced.
 *
 * <p>The daemon adds each configuration that it accepts to the {@link AcceptedConfigStore}, with
 * what the command has said about it in a {@link ChangeNote}. {@link LocalChange} tries and
 * installs other files on this director, and {@link LocalRollback} takes those files from the
 * store. A rollout uses the same {@link DirectorFiles} on every director.
 *
 * <p>These classes usually run in a command's process, because the daemon may lack the permission
 * to write its files. The daemon runs them for a rollback through HTTP.
 */
@NullMarked
package dev.sluice.daemon.history;

import org.jspecify.annotations.NullMarked;
