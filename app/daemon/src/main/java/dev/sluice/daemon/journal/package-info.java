/**
 * Distributes and stores the daemon's events, such as failovers and failed health checks.
 *
 * <p>Any thread appends an event to the {@link JournalEventBus}, whose thread passes it to each
 * reader: {@link JournalLogger} writes it to the log, {@link EventHistory} keeps it for clients,
 * and other modules run notify scripts or inform SNMP and D-Bus. The history also writes each
 * category of events to an {@code EventFile}, on the background thread of an {@code EventWriter},
 * so that events survive a restart.
 */
@NullMarked
package dev.sluice.daemon.journal;

import org.jspecify.annotations.NullMarked;
