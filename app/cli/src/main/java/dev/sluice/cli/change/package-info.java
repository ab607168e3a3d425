/** The commands that change services while the daemon runs. */
@NullMarked
package dev.sluice.cli.change;

import org.jspecify.annotations.NullMarked;
