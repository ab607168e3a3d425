/** Two ends and a bad network, by a clock that does not wait. */
@NullMarked
package dev.sluice.bfd.simulation;

import org.jspecify.annotations.NullMarked;
