package dev.sluice.vrrp.driver;

import java.net.InetAddress;
import java.util.function.Predicate;

/**
 * Controls how the VRRP driver treats the virtual addresses that a killed daemon leaves in the
 * kernel. The daemon passes the policy to {@link VrrpDriver#setAddressPolicy} at startup.
 *
 * @param leftBehind tests whether an address that the kernel records as added by sluice (IFA_PROTO)
 *     was left by this daemon's previous process, and does not belong to another sluice daemon on
 *     the host
 * @param alwaysLeased whether addresses get a finite lifetime (a lease) even if no other router was
 *     ever seen. A router without peers normally adds its addresses permanently, so that they keep
 *     working until the daemon is back. This option is for a daemon that may not be restarted after
 *     a kill.
 */
public record LeftoverAddressPolicy(Predicate<InetAddress> leftBehind, boolean alwaysLeased) {}
