package dev.sluice.config.model.address;

import java.net.InetAddress;

/**
 * An IP prefix in a route or a routing rule.
 *
 * @param length the prefix length in bits
 */
public record Prefix(InetAddress address, int length) {}
