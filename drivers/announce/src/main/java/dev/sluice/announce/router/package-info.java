/** BIRD and FRR: their part of the configuration, and what they say they export. */
@NullMarked
package dev.sluice.announce.router;

import org.jspecify.annotations.NullMarked;
