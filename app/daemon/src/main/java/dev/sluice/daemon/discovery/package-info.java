/**
 * Connects server discovery to the daemon. {@link ServerDiscoveryService} watches the DNS names and
 * files that list real servers, and merges these servers into the configured services for the
 * director. {@link DiscoveredServerHealthView} supplies the health from which discovery chooses
 * among SRV priorities. Both run on the core thread.
 */
@NullMarked
package dev.sluice.daemon.discovery;

import org.jspecify.annotations.NullMarked;
