/**
 * Builds the keyword reference, which the manual, the man page and {@code sluice check --explain}
 * show. {@link KeywordReference} joins three sources into one {@link KeywordArticle} per keyword:
 * the parser's tables, the longer texts of {@link KeywordNotes}, and the {@link ClusterDefaults}.
 * The daemon uses nothing of this package.
 */
@NullMarked
package dev.sluice.config.reference;

import org.jspecify.annotations.NullMarked;
