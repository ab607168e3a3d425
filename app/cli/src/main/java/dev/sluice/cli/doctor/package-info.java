/** Checks whether a machine is ready to be a director: facts in, findings out. */
@NullMarked
package dev.sluice.cli.doctor;

import org.jspecify.annotations.NullMarked;
