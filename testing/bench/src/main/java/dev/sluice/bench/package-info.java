/**
 * The entry point of {@code ./dev bench}. {@link Main} maps each benchmark's name to a class in a
 * subpackage, and {@link BuildComparison} compares two builds. See docs/development/benchmarks.md.
 */
@NullMarked
package dev.sluice.bench;

import org.jspecify.annotations.NullMarked;
