/**
 * Minimal clients of the application protocols that health checks speak: SMTP, MySQL, PostgreSQL,
 * Redis, memcached, LDAP, SSH, HTTP/2, gRPC and HAProxy's agent protocol. Each is a {@code
 * CheckConversation}, which consumes and produces bytes without a socket. {@code TcpCheckAttempt}
 * runs it on the check thread.
 */
@NullMarked
package dev.sluice.check.protocol;

import org.jspecify.annotations.NullMarked;
