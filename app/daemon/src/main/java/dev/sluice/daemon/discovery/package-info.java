/** Puts the servers that DNS and files name into the services. */
@NullMarked
package dev.sluice.daemon.discovery;

import org.jspecify.annotations.NullMarked;
