/**
 * The TLS settings of health checks. {@link CheckTlsContextCache} handles certificates and trust,
 * {@link TlsResumptionState} session resumption, and {@link LegacyTlsAlgorithms} the support for
 * old servers. The handshake itself is in {@code TlsConversation}, in the package {@code
 * conversation}.
 */
@NullMarked
package dev.sluice.check.tls;

import org.jspecify.annotations.NullMarked;
