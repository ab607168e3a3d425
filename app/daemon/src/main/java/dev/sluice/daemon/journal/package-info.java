/**
 * The journal: everything worth knowing is an event, appended once and read by the log, the notify
 * scripts and others.
 */
@NullMarked
package dev.sluice.daemon.journal;

import org.jspecify.annotations.NullMarked;
