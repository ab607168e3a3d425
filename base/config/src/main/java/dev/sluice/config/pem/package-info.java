/** Certificates and private keys in files, as OpenSSL reads them. */
@NullMarked
package dev.sluice.config.pem;

import org.jspecify.annotations.NullMarked;
