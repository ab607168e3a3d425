/** The rules of synchronisation as state machines: no socket, no clock. */
@NullMarked
package dev.sluice.sync.machine;

import org.jspecify.annotations.NullMarked;
