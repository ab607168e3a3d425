/** Health checks of real servers. */
@NullMarked
package dev.sluice.config.read.check;

import org.jspecify.annotations.NullMarked;
