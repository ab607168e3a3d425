package dev.sluice.config.model.address;

import java.net.InetAddress;

/**
 * An address range of a route or rule.
 *
 * @param length leading bits that count
 */
public record Prefix(InetAddress address, int length) {}
