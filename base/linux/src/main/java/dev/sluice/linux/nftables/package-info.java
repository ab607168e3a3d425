/**
 * Configures nftables directly through netlink. {@link dev.sluice.linux.nftables.NftablesClient}
 * installs filter tables that an {@link dev.sluice.linux.nftables.NftTable} describes. {@link
 * dev.sluice.linux.nftables.HealthCheckVipRewriter} rewrites the addresses of health checks that go
 * through a VIP.
 */
@NullMarked
package dev.sluice.linux.nftables;

import org.jspecify.annotations.NullMarked;
