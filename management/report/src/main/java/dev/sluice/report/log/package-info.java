/** The events of the journal as lines of the log and as records of the API. */
@NullMarked
package dev.sluice.report.log;

import org.jspecify.annotations.NullMarked;
