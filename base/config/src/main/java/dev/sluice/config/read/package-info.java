/**
 * Defines the keywords of the configuration language, and turns a parsed file into the immutable
 * {@code Configuration}.
 *
 * <p>{@code ConfigurationLoader} runs these steps on the caller's thread:
 *
 * <ol>
 *   <li>The parser matches each line against a keyword table, beginning with {@code
 *       TopLevelKeywords}, and stores its value in the {@code Builder} of the current block. The
 *       {@code Keywords} classes declare the entries of these tables, which are called rows.
 *   <li>If the file has a {@code cluster} block, its defaults are applied.
 *   <li>The {@code Resolver} classes resolve inheritance and references, correct conflicting
 *       values, and build the model's records.
 *   <li>The {@code Lint} classes warn about settings that are valid but probably wrong.
 * </ol>
 *
 * <p>Problems are collected as diagnostics, so that one load reports many of them.
 */
@NullMarked
package dev.sluice.config.read;

import org.jspecify.annotations.NullMarked;
