/**
 * Parses {@code keepalived.conf} into an immutable model and a list of diagnostics. Everything runs
 * on the caller's thread, and errors in the file are never thrown.
 *
 * <ol>
 *   <li>A caller uses {@link ConfigLoader} for a single parse, {@link ConfigFile} for a file that
 *       is reloaded, or {@link ParsedServiceBlock} for an untrusted block. A {@link
 *       ConfigEnvironment} supplies the facts about the host.
 *   <li>The package {@code text} turns files into lines and tokens, and resolves includes,
 *       variables and conditional lines.
 *   <li>The parser in {@code table} matches each line against the keyword tables, which the package
 *       {@code read} declares.
 *   <li>The package {@code read} validates the values and builds the records of {@code model}.
 *   <li>The caller gets a {@link LoadResult}, whose diagnostics {@link DiagnosticPrinter} formats.
 * </ol>
 *
 * <p>{@link KeywordDocs} lists the same tables for the keyword reference, and {@link
 * ConfigFormatter} pretty-prints a file.
 */
@NullMarked
package dev.sluice.config;

import org.jspecify.annotations.NullMarked;
