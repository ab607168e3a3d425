/** What was changed while the daemon ran, and holds over the configuration file. */
@NullMarked
package dev.sluice.daemon.override;

import org.jspecify.annotations.NullMarked;
