/**
 * Emulates keepalived's command line, so that existing init scripts and unit files can start
 * sluice. {@link KeepalivedCommand} translates keepalived's options into those of the daemon, and
 * {@link BackgroundLauncher} detaches the daemon from the terminal.
 */
@NullMarked
package dev.sluice.cli.keepalived;

import org.jspecify.annotations.NullMarked;
