/**
 * The problems that a director reports to its operator, such as a failed service or a split brain.
 * {@code ProblemCode} lists all kinds with stable codes, a {@code Problem} is one occurrence for
 * one {@code Subject}, and {@code ProblemListSorter} sorts and folds them for display.
 */
@NullMarked
package dev.sluice.api.problem;

import org.jspecify.annotations.NullMarked;
