package dev.sluice.config.model.vrrp;

import org.jspecify.annotations.Nullable;

/**
 * The settings of {@code use_vmac} or {@code use_ipvlan}, with which a VRRP instance gets a macvlan
 * or ipvlan interface of its own.
 *
 * @param name the interface's name, or null to derive it from the prefix and the VRID
 * @param mac five or six octets, or null for the virtual router's MAC address
 * @param group the interface group, or null for none
 * @param forAddresses whether addresses on other devices get such an interface too
 * @param transmitOnBase whether adverts use the parent interface
 * @param ipvlan whether the interface is an ipvlan instead of a macvlan
 * @param ipvlanAddress the ipvlan's address, or null for none
 * @param ipvlanMode {@code bridge}, {@code private} or {@code vepa}
 */
public record VirtualMac(
    @Nullable String name,
    @Nullable String mac,
    @Nullable String group,
    boolean forAddresses,
    boolean transmitOnBase,
    boolean ipvlan,
    @Nullable String ipvlanAddress,
    @Nullable String ipvlanMode) {}
