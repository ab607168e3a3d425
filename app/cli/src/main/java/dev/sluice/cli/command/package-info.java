/** What all commands share: streams, options, errors, and questions to the daemon. */
@NullMarked
package dev.sluice.cli.command;

import org.jspecify.annotations.NullMarked;
