/**
 * Discovers real servers from DNS records and from files.
 *
 * <ol>
 *   <li>For each source in the configuration, a {@link ServerSourcePoller} runs on a virtual
 *       thread, and periodically calls {@link DnsServerResolver} or {@link ServerListFileReader}.
 *   <li>{@link ServerListing} validates the result. If the result is empty or otherwise unusable,
 *       the last good list stays in use, and a {@link DiscoveryEvent} reports the fault.
 *   <li>When a list changes, the daemon uses {@link ServiceWithDiscoveredServers} on the core
 *       thread to merge the lists into the configured service, and passes that service to the
 *       director.
 * </ol>
 */
@NullMarked
package dev.sluice.discovery;

import org.jspecify.annotations.NullMarked;
