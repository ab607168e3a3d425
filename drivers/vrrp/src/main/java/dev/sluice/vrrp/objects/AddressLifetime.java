package dev.sluice.vrrp.objects;

import dev.sluice.config.model.address.VirtualAddress;
import java.net.Inet6Address;
import java.time.Duration;

/**
 * The preferred and the valid lifetime with which an address is added to the kernel
 * (IFA_CACHEINFO), in seconds.
 *
 * <p>With a lease ({@code vip_lease}), the valid lifetime is finite and the driver keeps renewing
 * it, so that the kernel removes the address if the daemon dies. The kernel checks lifetimes about
 * once a second, so an address may stay a second or slightly more beyond its lifetime.
 *
 * @param preferredSeconds how long the address may be chosen as the source of new connections;
 *     never more than {@code validSeconds}
 */
public record AddressLifetime(long preferredSeconds, long validSeconds) {
  /** The kernel's value for an infinite lifetime. */
  public static final long FOREVER = 0xffff_ffffL;

  /** How often an address is renewed within one lease, so that two renewals may fail. */
  public static final int RENEWALS_PER_LEASE = 3;

  /**
   * Returns the lifetime of an address. The valid lifetime is the lease. The preferred lifetime is
   * the configured one or keepalived's default, limited to the lease. That default is 0
   * (deprecated) for an IPv6 /128 address, and infinite for all others.
   *
   * @param leaseSeconds the lease, or 0 if the address does not expire
   */
  public static AddressLifetime of(VirtualAddress address, long leaseSeconds) {
    Duration configured = address.preferredLifetime();
    boolean isIpv6HostAddress =
        address.address() instanceof Inet6Address && address.prefixLength() == 128;
    long preferred = configured != null ? configured.toSeconds() : isIpv6HostAddress ? 0 : FOREVER;
    long valid = leaseSeconds == 0 || address.flags().permanent() ? FOREVER : leaseSeconds;
    return new AddressLifetime(Math.min(Math.min(preferred, FOREVER), valid), valid);
  }
}
