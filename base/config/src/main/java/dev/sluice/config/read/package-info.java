/** From keyword values to the model: builders, corrections, cross checks. */
@NullMarked
package dev.sluice.config.read;

import org.jspecify.annotations.NullMarked;
