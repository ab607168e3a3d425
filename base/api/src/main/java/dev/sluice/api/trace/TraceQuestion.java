package dev.sluice.api.trace;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * A request for traced packets, with its filter. A packet matches if its source or destination has
 * the given address, and its source or destination has the given port.
 *
 * @param host an address, or a network as ADDRESS/BITS; null matches any
 * @param port a port; 0 matches any
 * @param after the value of {@code last} in the previous response; -1 starts a new trace
 * @param frames whether to include the bytes of the packets; the response is then a {@link
 *     CaptureAnswer}
 */
@Json
public record TraceQuestion(@Nullable String host, int port, int after, boolean frames) {}
