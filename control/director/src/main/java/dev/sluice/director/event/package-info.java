/**
 * The events of the daemon's journal, as immutable values. The director and the daemon create
 * {@link JournalEvent}s, and the log, the API and the notify hooks consume them. The names of the
 * event records are part of the API.
 */
@NullMarked
package dev.sluice.director.event;

import org.jspecify.annotations.NullMarked;
