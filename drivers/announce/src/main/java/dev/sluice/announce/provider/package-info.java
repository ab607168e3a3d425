/**
 * The interface to cloud providers that move floating IPs between hosts. The director requests a
 * {@link FloatingIpOperation}, and the daemon performs it through a {@link FloatingIpClient}. The
 * plugin {@code floating} has the clients for the providers' APIs.
 */
@NullMarked
package dev.sluice.announce.provider;

import org.jspecify.annotations.NullMarked;
