/** The differences between two configurations, in the words of the file. */
@NullMarked
package dev.sluice.config.diff;

import org.jspecify.annotations.NullMarked;
