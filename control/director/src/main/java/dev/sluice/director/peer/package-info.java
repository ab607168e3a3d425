/** What a director knows of the directors that it shares connections with. */
@NullMarked
package dev.sluice.director.peer;

import org.jspecify.annotations.NullMarked;
