package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;

/** A SYN to a VIP, which is sent to a server as direct routing would send it. */
@Json
public record VipProbe(String server, String vip, int port) {
  /** The most probes of one request. */
  public static final int MOST = 256;

  /** What became of it. */
  public enum Result {
    ACCEPTED,
    SILENT,
    REFUSED,
    /** The server is behind a router, which would get the packets in its place. */
    ROUTED,
    /** The server is this machine, or its hardware address is not known. */
    NOT_SENT
  }

  /** The results in the order of the probes. */
  @Json
  public record Results(List<Result> results) {}
}
