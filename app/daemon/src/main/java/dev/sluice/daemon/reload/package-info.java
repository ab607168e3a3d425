/** Finding, judging and applying configuration files; trials and rollback. */
@NullMarked
package dev.sluice.daemon.reload;

import org.jspecify.annotations.NullMarked;
