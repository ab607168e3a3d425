package dev.sluice.config.model.service;

import dev.sluice.config.model.forwarding.Protocol;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * A {@code match} line of a firewall mark service. A packet that matches all given criteria is
 * treated as if it carried the service's mark.
 *
 * @param device the ingress interface; empty for any
 * @param source the source network, or null for any
 * @param destination the destination network, or null for any
 * @param protocol the protocol, or null for any
 */
public record MarkMatch(
    String device,
    @Nullable Net source,
    @Nullable Net destination,
    @Nullable Protocol protocol,
    int firstSourcePort,
    int lastSourcePort,
    int firstPort,
    int lastPort) {

  /** An IP network, given as an address and a prefix length. */
  public record Net(InetAddress address, int bits) {}
}
