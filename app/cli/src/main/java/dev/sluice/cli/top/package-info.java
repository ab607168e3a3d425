/**
 * {@code sluice top}: a model of answers, keys and time, the screen as lines, and a thin shell with
 * the terminal.
 */
@NullMarked
package dev.sluice.cli.top;

import org.jspecify.annotations.NullMarked;
