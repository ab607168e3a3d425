/** BFD as seen from outside: settings, events, counters, snapshots. */
@NullMarked
package dev.sluice.bfd;

import org.jspecify.annotations.NullMarked;
