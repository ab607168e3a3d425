/**
 * Reads TLS certificates and private keys from files in the formats that OpenSSL accepts. {@link
 * TlsIdentity} loads a certificate with its key, and {@link SystemTrustStore} loads the host's
 * certificate authorities.
 */
@NullMarked
package dev.sluice.config.pem;

import org.jspecify.annotations.NullMarked;
