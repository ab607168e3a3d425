/** The addresses at which the daemon answers by HTTP. */
@NullMarked
package dev.sluice.daemon.http;

import org.jspecify.annotations.NullMarked;
