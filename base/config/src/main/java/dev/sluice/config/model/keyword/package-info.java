/** What the model's records say about the keywords of the file. */
@NullMarked
package dev.sluice.config.model.keyword;

import org.jspecify.annotations.NullMarked;
