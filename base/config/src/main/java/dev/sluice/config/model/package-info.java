/**
 * The configuration model, whose root is {@link Configuration}. It consists of immutable records
 * with every default resolved. A reload detects unchanged parts with {@code equals}, so source
 * positions are kept outside the model.
 */
@NullMarked
package dev.sluice.config.model;

import org.jspecify.annotations.NullMarked;
