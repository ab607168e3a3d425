/** Sockets, threads and clock of connection synchronisation. */
@NullMarked
package dev.sluice.sync.driver;

import org.jspecify.annotations.NullMarked;
