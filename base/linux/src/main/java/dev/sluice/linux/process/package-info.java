/** Starting processes, following others, and the priority of our own. */
@NullMarked
package dev.sluice.linux.process;

import org.jspecify.annotations.NullMarked;
