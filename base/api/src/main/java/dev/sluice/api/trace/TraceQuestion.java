package dev.sluice.api.trace;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * Selects the packets to trace: one of their ends has this address, and one of them this port.
 *
 * @param host an address, or a network as ADDRESS/BITS; null: any
 * @param port 0: any
 * @param after the last answer's number; -1: from now on
 * @param frames whether the bytes of the packets are wanted; the answer is a {@link CaptureAnswer}
 *     then
 */
@Json
public record TraceQuestion(@Nullable String host, int port, int after, boolean frames) {}
