package dev.sluice.config.read.service;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.text.BlockLines;
import org.jspecify.annotations.Nullable;

/**
 * A virtual server of an earlier load.
 *
 * @param unchecked it has no health check
 * @param other one with the same address and port, of another protocol
 */
record KnownService(
    VirtualServer server,
    boolean unchecked,
    boolean redispatchWritten,
    BlockLines lines,
    @Nullable KnownService other) {}
