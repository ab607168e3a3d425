/** Starting and stopping the daemon, and the demo. */
@NullMarked
package dev.sluice.cli.run;

import org.jspecify.annotations.NullMarked;
