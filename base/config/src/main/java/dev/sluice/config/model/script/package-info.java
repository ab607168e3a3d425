/**
 * The configuration records for external commands and the users that they run as. {@link Secrecy}
 * defines which part of a configured value is masked in output.
 */
@NullMarked
package dev.sluice.config.model.script;

import org.jspecify.annotations.NullMarked;
