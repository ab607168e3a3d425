/** Connections as directors tell each other of them. */
@NullMarked
package dev.sluice.lvs.connection;

import org.jspecify.annotations.NullMarked;
