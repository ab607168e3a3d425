/**
 * The registry of all subcommands, and everything that is derived from their declarations: argument
 * parsing, {@code sluice help}, the man pages, the command reference and shell completion. Most
 * subcommands are implemented in the other packages of this module.
 */
@NullMarked
package dev.sluice.cli.help;

import org.jspecify.annotations.NullMarked;
