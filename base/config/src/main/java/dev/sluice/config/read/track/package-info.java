/** What instances and checks follow: scripts, files, processes, BFD sessions. */
@NullMarked
package dev.sluice.config.read.track;

import org.jspecify.annotations.NullMarked;
