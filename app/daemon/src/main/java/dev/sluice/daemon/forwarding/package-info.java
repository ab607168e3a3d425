/**
 * Connects the director to the data plane and to the host's addresses.
 *
 * <p>{@link DataPlaneController} loads the plane (in the background, with {@code
 * BackgroundPlaneLoader}), applies the director's service tables, and returns the plane's events as
 * inputs. {@link PlaneGrowthWaiter} lets commands wait on their own threads while the plane grows.
 * {@link HostAddressReader} reads which addresses the host has, and {@link LoopbackVipManager} puts
 * VIPs on the loopback of a director that is also a real server. {@link FirewallRulePoller} reads
 * the host's firewall for the plane and for the status. Apart from loading, polling and waiting,
 * the work runs on the core thread.
 */
@NullMarked
package dev.sluice.daemon.forwarding;

import org.jspecify.annotations.NullMarked;
