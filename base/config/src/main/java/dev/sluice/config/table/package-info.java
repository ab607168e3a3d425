/**
 * The table-driven configuration parser. Each keyword is declared once, and that declaration drives
 * parsing, diagnostics and the generated documentation.
 *
 * <p>A {@link KeywordTable} is the table of keywords for one kind of block. Each row is a {@link
 * Setting}, which stores a value, or an {@link ActionKeyword}, which runs a callback or opens a
 * nested block. The package {@code read} declares the tables.
 *
 * <p>The {@link ConfigParser} looks up each line's keyword and passes the remaining tokens as
 * {@link LineArguments} to the row's {@link ValueType}. The result is stored in the block's {@link
 * ParsedValues}, from which the model is built. Errors go to the diagnostics in the {@link
 * ParseContext}. Everything runs on the caller's thread.
 */
@NullMarked
package dev.sluice.config.table;

import org.jspecify.annotations.NullMarked;
