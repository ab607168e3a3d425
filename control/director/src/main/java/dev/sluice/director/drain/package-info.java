/** What a drain of real servers promises: when they are empty, back, or the last ones. */
@NullMarked
package dev.sluice.director.drain;

import org.jspecify.annotations.NullMarked;
