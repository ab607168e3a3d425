/** What a command needs wherever it runs: in the command line, in a rollout or in the daemon. */
@NullMarked
package dev.sluice.api.command;

import org.jspecify.annotations.NullMarked;
