/** Reads requests strictly, for the control socket and for HTTP alike. */
@NullMarked
package dev.sluice.api.input;

import org.jspecify.annotations.NullMarked;
