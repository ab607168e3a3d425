/** Changes to services that are made at runtime, on top of the configuration file. */
@NullMarked
package dev.sluice.director.override;

import org.jspecify.annotations.NullMarked;
