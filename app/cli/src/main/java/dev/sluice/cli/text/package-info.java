/**
 * Text formatting that several commands share: aligned tables, durations and amounts, client rates,
 * and the list of problems. These classes only build strings, and do no I/O.
 */
@NullMarked
package dev.sluice.cli.text;

import org.jspecify.annotations.NullMarked;
