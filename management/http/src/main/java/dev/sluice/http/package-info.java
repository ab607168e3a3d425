/**
 * Serves the {@link dev.sluice.api.request.DaemonApi} over HTTP and HTTPS. The daemon creates an
 * {@code HttpApi} and gives it one {@code HttpListenerConfig} for each address, with an optional
 * {@code CertificateSource}. The subpackages contain the sockets and TLS, the access rules, and the
 * request handlers.
 */
@NullMarked
package dev.sluice.http;

import org.jspecify.annotations.NullMarked;
