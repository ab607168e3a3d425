/** Runs the machine on real sockets: one thread, one event loop. */
@NullMarked
package dev.sluice.bfd.driver;

import org.jspecify.annotations.NullMarked;
