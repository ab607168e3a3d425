/**
 * The infrastructure that all subcommands share. {@link Subcommand} is their interface, {@link
 * Terminal} holds their streams, and {@link CommandException} ends them with a message. {@link
 * DaemonSelector} selects a daemon, and {@link DaemonClient} sends it requests. The other classes
 * parse common options and print progress.
 */
@NullMarked
package dev.sluice.cli.command;

import org.jspecify.annotations.NullMarked;
