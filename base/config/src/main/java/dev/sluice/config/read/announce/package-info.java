/** The block {@code announce}. */
@NullMarked
package dev.sluice.config.read.announce;

import org.jspecify.annotations.NullMarked;
