/**
 * Connects the HTTP API to the daemon. {@link HttpApiService} turns the configuration's {@code api}
 * block and the option {@code --api} into listeners, and {@code CertificateFiles} supplies their
 * TLS certificates. The module {@code http} serves the requests.
 */
@NullMarked
package dev.sluice.daemon.http;

import org.jspecify.annotations.NullMarked;
