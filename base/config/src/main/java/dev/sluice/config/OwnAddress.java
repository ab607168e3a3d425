package dev.sluice.config;

import java.net.InetAddress;

/** An address on an interface of this machine. */
public record OwnAddress(String interfaceName, InetAddress address, int prefixLength) {}
