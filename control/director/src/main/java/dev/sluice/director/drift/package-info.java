/** Compares the services of this director with those of its peers. */
@NullMarked
package dev.sluice.director.drift;

import org.jspecify.annotations.NullMarked;
