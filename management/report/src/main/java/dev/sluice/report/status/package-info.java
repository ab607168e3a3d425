/**
 * Converts the state of the running daemon into the records of the API. {@link StatusReports}
 * builds the status and the problems, and {@link OverviewReports} the overview of the cluster.
 * {@link WhyResponseBuilder}, {@link WhichResponseBuilder} and {@link PacketTraceReports} serve
 * {@code sluice why}, {@code which} and {@code trace}. The other {@code …Reports} and {@code
 * …Problems} classes each convert one subsystem.
 *
 * <p>A report is built in two phases, so that it does not block the core thread. The core thread
 * first collects the state that only it may read. The thread that serves the request then does the
 * expensive work, and reads the services a page at a time through {@link ServiceSnapshotPager}.
 */
@NullMarked
package dev.sluice.report.status;

import org.jspecify.annotations.NullMarked;
