/** The requests that the daemon accepts over any transport. */
@NullMarked
package dev.sluice.api.request;

import org.jspecify.annotations.NullMarked;
