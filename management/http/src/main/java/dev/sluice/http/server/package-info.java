/** Sockets, TLS and limits around the JDK's server. */
@NullMarked
package dev.sluice.http.server;

import org.jspecify.annotations.NullMarked;
