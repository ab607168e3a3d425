/** The list of all commands, and what is made from it: parser, help, manual pages, completion. */
@NullMarked
package dev.sluice.cli.verbs;

import org.jspecify.annotations.NullMarked;
