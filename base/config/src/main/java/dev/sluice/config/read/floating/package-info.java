/** The block {@code floating_address}. */
@NullMarked
package dev.sluice.config.read.floating;

import org.jspecify.annotations.NullMarked;
