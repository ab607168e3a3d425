/** The benchmark {@code fleet}: what a director pays for connection sync with 39 others. */
@NullMarked
package dev.sluice.bench.fleet;

import org.jspecify.annotations.NullMarked;
