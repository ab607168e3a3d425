/**
 * The preprocessor and tokenizer of the configuration language. It turns files into lines and
 * tokens for the parser, on the caller's thread.
 *
 * <ol>
 *   <li>{@link SourceFileOpener} opens the main file and its includes.
 *   <li>{@link ConfigPreprocessor} passes each line through the {@link CommentStripper}, evaluates
 *       conditions with the {@link ConditionalId}, expands {@link ConfigVariables} and each {@link
 *       LineGenerator}, and splits the line at braces.
 *   <li>{@link Tokenizer} splits the resulting line into tokens.
 * </ol>
 *
 * <p>Lines are {@link TracedText}, in which every character knows its source location. {@link
 * DiagnosticCollector} uses these locations for its messages.
 */
@NullMarked
package dev.sluice.config.text;

import org.jspecify.annotations.NullMarked;
