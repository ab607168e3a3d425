/**
 * The records for runtime overrides: changes that an operator makes by command, such as a drain, a
 * new weight or a blocked network, and that take precedence over the configuration file. The
 * package has the request ({@code ServiceChanges}), its response, and the forms in which overrides
 * are reported and stored.
 */
@NullMarked
package dev.sluice.api.override;

import org.jspecify.annotations.NullMarked;
