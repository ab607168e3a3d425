/**
 * Defines the requests that the daemon accepts, independently of the transport. {@code Operation}
 * is the table of all operations, with the {@code Request} record, the response record, the
 * permission ({@code Right}) and the {@code HttpRoute} of each.
 *
 * <p>The control socket parses a {@code RequestLine} into a request, and the HTTP server builds the
 * same request from a URL or a body. Both check the permission and then call {@code DaemonApi} on
 * the thread that serves the client.
 */
@NullMarked
package dev.sluice.api.request;

import org.jspecify.annotations.NullMarked;
