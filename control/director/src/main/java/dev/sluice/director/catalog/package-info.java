/** The services of all sources, and the health of their servers. */
@NullMarked
package dev.sluice.director.catalog;

import org.jspecify.annotations.NullMarked;
