/**
 * Writes the connection log ({@code connection_log}), which has one line of JSON for each new
 * connection. {@link ConnectionLog} runs a thread that polls the eBPF data plane, and {@code
 * ConnectionLogWriter} appends the lines to each service's file. The package also reports lost
 * lines, and keeps the newest lines in memory for clients that follow the log.
 */
@NullMarked
package dev.sluice.daemon.connectionlog;

import org.jspecify.annotations.NullMarked;
