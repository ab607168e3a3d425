package dev.sluice.check;

import dev.sluice.config.model.service.VirtualServer;
import java.net.InetAddress;

/**
 * Identifies one configured checker, such as an {@code HTTP_GET} block: by its service, the address
 * and port of its real server, and its index among that server's checkers.
 */
public record CheckId(VirtualServer.Key service, InetAddress address, int port, int index) {}
