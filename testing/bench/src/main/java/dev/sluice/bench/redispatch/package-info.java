/**
 * Measures how many new connections fail or wait when a real server dies, with and without {@code
 * redispatch}. HAProxy is the reference.
 */
@NullMarked
package dev.sluice.bench.redispatch;

import org.jspecify.annotations.NullMarked;
