/**
 * {@code sluice simulate}: makes a story of a user's files and planned faults, and records what
 * happens in its world (docs/how-to/simulate.md).
 */
@NullMarked
package dev.sluice.sim.preview;

import org.jspecify.annotations.NullMarked;
