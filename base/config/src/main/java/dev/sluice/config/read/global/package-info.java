/** What {@code global_defs} says. */
@NullMarked
package dev.sluice.config.read.global;

import org.jspecify.annotations.NullMarked;
