/**
 * Formats the events of the daemon's journal. {@link JournalLogFormatter} turns an event into log
 * messages for people, and {@link JournalEventConverter} turns it into a structured record of the
 * API. The classes do no I/O.
 */
@NullMarked
package dev.sluice.report.log;

import org.jspecify.annotations.NullMarked;
