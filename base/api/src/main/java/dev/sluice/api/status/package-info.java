/** The status of a director and its cluster, and the traffic history. */
@NullMarked
package dev.sluice.api.status;

import org.jspecify.annotations.NullMarked;
