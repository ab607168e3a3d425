/** Directors whose network breaks, loses and delays, by chance. */
@NullMarked
package dev.sluice.sync.simulation;

import org.jspecify.annotations.NullMarked;
