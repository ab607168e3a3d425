/** What real daemons cost when they are idle, and under lasting load. */
@NullMarked
package dev.sluice.bench.load;

import org.jspecify.annotations.NullMarked;
