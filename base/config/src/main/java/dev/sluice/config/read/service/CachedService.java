package dev.sluice.config.read.service;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.text.BlockSourceRange;
import org.jspecify.annotations.Nullable;

/**
 * A virtual server from an earlier load, which {@link ParsedServiceCache} reuses if its lines have
 * not changed.
 *
 * @param unchecked whether the service has no health check
 * @param redispatchWritten whether the block has an explicit {@code redispatch} line
 * @param lines the lines from which the service was parsed
 * @param bodyBytes what these lines have cost in the budget of their parse
 * @param other the next cached service with the same address and port but another protocol, or null
 */
record CachedService(
    VirtualServer server,
    boolean unchecked,
    boolean redispatchWritten,
    BlockSourceRange lines,
    long bodyBytes,
    @Nullable CachedService other) {}
