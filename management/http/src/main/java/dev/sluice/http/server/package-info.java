/**
 * The transport layer of the HTTP API, built on the JDK's HTTP server. {@code RunningHttpListener}
 * binds one address and starts a virtual thread for each request, and {@code ReloadingTlsContext}
 * supplies its certificate. {@code HttpServerLimits} sets the connection limits and timeouts, and
 * {@code NamelessClients} suppresses reverse DNS lookups of clients.
 */
@NullMarked
package dev.sluice.http.server;

import org.jspecify.annotations.NullMarked;
