/** The addresses at which the daemon answers by HTTP. */
@NullMarked
package dev.sluice.config.read.api;

import org.jspecify.annotations.NullMarked;
