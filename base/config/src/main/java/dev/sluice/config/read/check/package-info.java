/**
 * Reads the health checks of real servers and tracked programs.
 *
 * <p>{@code CheckKind} lists the checks, and {@code CheckerKeywordTables} assembles their keyword
 * tables from the {@code Keywords} classes. The parser stores each check in a {@code
 * CheckerBuilder}, and {@code DefaultHealthChecks} creates defaults where the file has none. After
 * parsing, {@code CheckerResolver} validates the builders and turns them into {@code Checker}
 * records. All of this runs on the loading thread.
 */
@NullMarked
package dev.sluice.config.read.check;

import org.jspecify.annotations.NullMarked;
