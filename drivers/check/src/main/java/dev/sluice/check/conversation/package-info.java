/**
 * The interfaces between a health check's I/O and its protocol: {@link CheckConversation} for TCP,
 * and {@link DatagramCheckProtocol} for datagrams. An implementation consumes and produces bytes
 * without sockets, and ends with a {@code ResponseEvaluation}. The package also has the TLS
 * wrapper, and the DNS, UDP and ping protocols.
 */
@NullMarked
package dev.sluice.check.conversation;

import org.jspecify.annotations.NullMarked;
