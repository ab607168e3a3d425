/** Files that outlive a process: replaced in one step, verified when read, reported when lost. */
@NullMarked
package dev.sluice.linux.state;

import org.jspecify.annotations.NullMarked;
