/** Supervision of the threads of this process. */
@NullMarked
package dev.sluice.linux.thread;

import org.jspecify.annotations.NullMarked;
