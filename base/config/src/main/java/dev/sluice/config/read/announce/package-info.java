/**
 * Reads the {@code announce} block. It lists the VIPs that BIRD or FRR advertises to routers, and
 * says how to reach that routing daemon.
 */
@NullMarked
package dev.sluice.config.read.announce;

import org.jspecify.annotations.NullMarked;
