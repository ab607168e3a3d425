/** The commands that show the state of the daemon. */
@NullMarked
package dev.sluice.cli.status;

import org.jspecify.annotations.NullMarked;
