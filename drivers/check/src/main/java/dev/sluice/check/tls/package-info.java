/** TLS of checks: names, sessions, certificates, and the algorithms that are allowed. */
@NullMarked
package dev.sluice.check.tls;

import org.jspecify.annotations.NullMarked;
