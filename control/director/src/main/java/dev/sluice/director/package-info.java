/** The director, and what it knows. */
@NullMarked
package dev.sluice.director;

import org.jspecify.annotations.NullMarked;
