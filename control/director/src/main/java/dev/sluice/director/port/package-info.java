/** All that goes into a director, and all that comes out. */
@NullMarked
package dev.sluice.director.port;

import org.jspecify.annotations.NullMarked;
