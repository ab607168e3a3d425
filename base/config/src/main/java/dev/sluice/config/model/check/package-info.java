/** Health checks of real servers. */
@NullMarked
package dev.sluice.config.model.check;

import org.jspecify.annotations.NullMarked;
