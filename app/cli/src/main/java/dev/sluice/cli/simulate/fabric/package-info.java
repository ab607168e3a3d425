/** The options and the output of {@code sluice simulate} for announced addresses. */
@NullMarked
package dev.sluice.cli.simulate.fabric;

import org.jspecify.annotations.NullMarked;
