/** The commands that explain a decision: {@code why}, {@code which}, {@code trace}. */
@NullMarked
package dev.sluice.cli.why;

import org.jspecify.annotations.NullMarked;
