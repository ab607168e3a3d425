/** What is wrong with a director, as values with stable codes. */
@NullMarked
package dev.sluice.api.problem;

import org.jspecify.annotations.NullMarked;
