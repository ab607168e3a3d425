/**
 * Contains the annotation {@link SetBy}, which links a component of the configuration model to its
 * keyword. The comparison of configurations uses it to name a changed setting.
 */
@NullMarked
package dev.sluice.config.model.keyword;

import org.jspecify.annotations.NullMarked;
