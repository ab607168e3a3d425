/** External commands, the user they run as, and the masking of secret values. */
@NullMarked
package dev.sluice.config.model.script;

import org.jspecify.annotations.NullMarked;
