/**
 * Implements {@code sluice log-level} and {@code sluice bug-report}, which gather evidence about a
 * fault without a restart.
 *
 * <p>{@link ReportCollector} gathers the parts of a report. Masking works with lists of what is
 * harmless, because no list of secrets can be complete: {@link ConfigMasker} shows the words of a
 * configuration that it understands, and {@link TextMasker} shows only those words and the {@link
 * ProgramVocabulary} in all other parts.
 */
@NullMarked
package dev.sluice.cli.evidence;

import org.jspecify.annotations.NullMarked;
