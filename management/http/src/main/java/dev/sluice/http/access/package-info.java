/**
 * The security rules of the HTTP API, free of I/O. For each request, {@code OriginPolicy} first
 * rejects requests that other web sites make through a browser. {@code AccessPolicy} then decides
 * from the {@code ListenerExposure}, the operation's permission and the client's token whether the
 * request is allowed. Both express a denial as an {@code HttpError}. {@code SessionStore} maps the
 * cookies of signed-in browsers to their tokens. All of this runs on the thread that serves the
 * request.
 */
@NullMarked
package dev.sluice.http.access;

import org.jspecify.annotations.NullMarked;
