/** BFD sessions as functions of state, event and time. */
@NullMarked
package dev.sluice.bfd.machine;

import org.jspecify.annotations.NullMarked;
