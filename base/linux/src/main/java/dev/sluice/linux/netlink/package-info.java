/**
 * Clients for the kernel's netlink interfaces: links, addresses, neighbors, routes and rules
 * (rtnetlink), TCP sockets, IPsec policies and generic netlink.
 *
 * <p>{@link dev.sluice.linux.netlink.RtnetlinkClient} sends requests and waits for the responses.
 * {@link dev.sluice.linux.netlink.RtnetlinkMonitor} receives notifications of changes, and {@link
 * dev.sluice.linux.netlink.KernelTableMirror} keeps a local copy correct even when notifications
 * are lost. A socket stays in the network namespace of the thread that opened it, and one thread at
 * a time may use it.
 */
@NullMarked
package dev.sluice.linux.netlink;

import org.jspecify.annotations.NullMarked;
