/**
 * Turns HTTP requests into requests to the daemon, and the daemon's results into HTTP responses.
 * Each request runs on its own virtual thread.
 *
 * <ol>
 *   <li>{@code ApiRequestHandler} receives the request and checks its origin. It leaves the
 *       dashboard's files to {@code DashboardFile}, and finds the operation for an API path ({@code
 *       RouteMatch}).
 *   <li>{@code RequestAuthenticator} finds the client's token, and the handler checks the
 *       permission.
 *   <li>{@code GetHandler} interprets a GET, and {@code PostRequestParser} a POST.
 *   <li>{@code DaemonResponder} calls the daemon and writes the result, with the help of {@code
 *       ListPageWriter}, {@code EventStream} or {@code HealthEndpoint}.
 *   <li>{@code HttpResponseWriter} streams the response, and {@code SlowClientGuard} disconnects a
 *       client that reads it too slowly.
 * </ol>
 */
@NullMarked
package dev.sluice.http.handler;

import org.jspecify.annotations.NullMarked;
