/** Tests of changes over the configuration file. */
@NullMarked
package dev.sluice.daemon.override;

import org.jspecify.annotations.NullMarked;
