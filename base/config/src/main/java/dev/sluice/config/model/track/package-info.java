/** Tracked interfaces, scripts, files, processes and BFD sessions. */
@NullMarked
package dev.sluice.config.model.track;

import org.jspecify.annotations.NullMarked;
