/** The transaction of a runtime change, and the generation that counts changes. */
@NullMarked
package dev.sluice.director.change;

import org.jspecify.annotations.NullMarked;
