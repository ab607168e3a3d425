/** Plays stories, one or very many, and tells those that fail: {@code ./dev sim}. */
@NullMarked
package dev.sluice.sim.search;

import org.jspecify.annotations.NullMarked;
