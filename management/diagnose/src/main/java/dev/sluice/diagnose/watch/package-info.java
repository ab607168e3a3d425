/** Watches counters and links of a running director for signs of trouble. */
@NullMarked
package dev.sluice.diagnose.watch;

import org.jspecify.annotations.NullMarked;
