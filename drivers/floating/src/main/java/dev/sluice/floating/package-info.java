/**
 * The plugin that moves floating IPs through the APIs of AWS, Hetzner Cloud and
 * DigitalOceanReservedIpProvider.
 *
 * <p>The director decides when to read an address's holder, and when to take the address. The
 * daemon runs each such call on a new thread, through a client from {@link Providers}. The
 * address's {@link FloatingIpProvider} translates the call into blocking HTTP requests, and waits
 * for asynchronous actions with {@link CloudActionPoller}. A failure is thrown as a {@link
 * CloudApiException}, and reaches the director as a response. Addresses of one account share
 * responses and a rate limit through {@link CloudAccountState}.
 */
@NullMarked
package dev.sluice.floating;

import org.jspecify.annotations.NullMarked;
