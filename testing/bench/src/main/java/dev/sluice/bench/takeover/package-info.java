/** What the loss of a director costs clients, and what a pair pays to prevent it. */
@NullMarked
package dev.sluice.bench.takeover;

import org.jspecify.annotations.NullMarked;
