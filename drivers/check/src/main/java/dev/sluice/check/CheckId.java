package dev.sluice.check;

import dev.sluice.config.model.service.VirtualServer;
import java.net.InetAddress;

/**
 * The identity of a checker: its service, its real server, and its place among the server's
 * checkers.
 */
public record CheckId(VirtualServer.Key service, InetAddress address, int port, int index) {}
