/**
 * The configuration with every default resolved: immutable records, compared by value, so that
 * "unchanged" at a reload is {@code equals}. Places in the text are kept elsewhere.
 */
@NullMarked
package dev.sluice.config.model;

import org.jspecify.annotations.NullMarked;
