package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * A test of whether a real server accepts packets for a virtual IP address. The daemon sends a TCP
 * SYN for the VIP to the server's MAC address, as direct routing would. {@code apply --all}
 * requests such probes before it sends clients to new servers.
 */
@Json
public record VipProbe(String server, String vip, int port) {
  /** The maximum number of probes in one request. */
  public static final int MAX_PROBES = 256;

  /** The outcome of a probe. */
  public enum Result {
    ACCEPTED,
    SILENT,
    REFUSED,
    /** The server is behind a router, which would receive the probe instead of the server. */
    ROUTED,
    /** No probe was sent, because the server is this host or its MAC address is not known. */
    NOT_SENT
  }

  /** The results in the order of the probes. */
  @Json
  public record Results(List<Result> results) {}
}
