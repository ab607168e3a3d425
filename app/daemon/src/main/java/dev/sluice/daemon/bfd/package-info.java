/** BFD sessions in the daemon: from the configuration to the subsystems that depend on them. */
@NullMarked
package dev.sluice.daemon.bfd;

import org.jspecify.annotations.NullMarked;
