/**
 * The HTTP/1.x protocol of health checks, without sockets or a clock. {@code HttpConversation}
 * sends the request that {@link HttpCheckRequestBuilder} builds, and feeds the response to {@code
 * HttpResponseParser}. A {@code BodyMatcher} tests the body, and {@code HttpResponseValidator}
 * decides whether the check passes. All of it runs on the check thread.
 */
@NullMarked
package dev.sluice.check.http;

import org.jspecify.annotations.NullMarked;
