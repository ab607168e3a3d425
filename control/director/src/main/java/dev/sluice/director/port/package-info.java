/**
 * The interface between the director and its environment, which is the daemon or the simulator.
 * Facts enter as {@link DirectorInput}s, together with the current time as a {@link ClockReading}.
 * Actions leave as {@link DirectorEffect}s, which the director's parts collect in the {@link
 * EffectOutbox}. The other types are values that the inputs and effects carry, and the director's
 * {@link DirectorOptions}.
 */
@NullMarked
package dev.sluice.director.port;

import org.jspecify.annotations.NullMarked;
