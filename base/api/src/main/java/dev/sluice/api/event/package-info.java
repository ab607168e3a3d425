/** The daemon's event log, and queries of it. */
@NullMarked
package dev.sluice.api.event;

import org.jspecify.annotations.NullMarked;
