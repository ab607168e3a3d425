/**
 * The command line of sluice. {@link Main} is the entry point, and dispatches to the subcommands.
 * These are in the subpackages, grouped by subject, with one class each.
 */
@NullMarked
package dev.sluice.cli;

import org.jspecify.annotations.NullMarked;
