/**
 * The subcommands that start and stop the daemon, {@code run} and {@code stop}, and the subcommand
 * {@code demo}. {@link DaemonProcess} turns the current process into the daemon; keepalived's
 * command line uses it too.
 */
@NullMarked
package dev.sluice.cli.run;

import org.jspecify.annotations.NullMarked;
