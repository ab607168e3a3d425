/**
 * Reads the {@code global_defs} block and the top-level settings of the daemon. Each {@code
 * Keywords} class declares the keywords of one subject and builds its part of the model. {@code
 * GlobalDefsKeywords} combines those of {@code global_defs}.
 */
@NullMarked
package dev.sluice.config.read.global;

import org.jspecify.annotations.NullMarked;
