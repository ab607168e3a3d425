/**
 * Reads the {@code api} blocks. They configure the addresses and TLS certificates with which the
 * daemon serves health, metrics and the JSON API over HTTP.
 */
@NullMarked
package dev.sluice.config.read.api;

import org.jspecify.annotations.NullMarked;
