/**
 * The subcommands that work with configuration files.
 *
 * <p>{@code check}, {@code fmt}, {@code genhash}, {@code announce-config} and {@code
 * kubernetes-config} need no daemon. {@code diff}, {@code reload}, {@code apply} and {@code
 * rollback} send requests to the local daemon, and pass it a new file in its runtime directory.
 * With {@code --all}, {@code apply} and {@code rollback} delegate to the module {@code rollout},
 * which changes the whole cluster.
 */
@NullMarked
package dev.sluice.cli.config;

import org.jspecify.annotations.NullMarked;
