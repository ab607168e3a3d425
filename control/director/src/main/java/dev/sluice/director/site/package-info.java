/** The site of a director, and the health of its addresses. */
@NullMarked
package dev.sluice.director.site;

import org.jspecify.annotations.NullMarked;
