package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VirtualMac;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.lifecycle.InstanceIdentity;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Describes the macvlan or ipvlan device that a VRRP instance needs on one parent interface. A
 * macvlan gives the instance a virtual MAC address ({@code use_vmac}) that moves with the virtual
 * addresses.
 *
 * <p>{@link VmacManager} chooses the description when an instance is created or a reload changes
 * its virtual MAC settings, and creates the device from it.
 *
 * @param parent the name of the interface on which the device is created
 * @param mac the virtual MAC address, or null for an ipvlan, which shares its parent's address
 * @param group the configured interface group, or null if there is none
 */
record VmacDevice(
    String parent,
    String name,
    @Nullable MacAddress mac,
    @Nullable String group,
    VirtualMac config) {
  /** The kernel's limit for an interface name. */
  private static final int MAX_NAME_LENGTH = 15;

  private static final Set<String> VMAC_LINK_KINDS = Set.of("macvlan", "ipvlan");

  /**
   * Returns the virtual router MAC address (RFC 9568 section 7.3), or the configured address. A
   * configured address with fewer than six octets is completed with the virtual router ID.
   */
  static MacAddress mac(VrrpInstance instance, VirtualMac config) {
    int vrid = instance.virtualRouterId();
    String configuredMac = config.mac();
    if (configuredMac == null) {
      return MacAddress.of(
          new byte[] {
            0, 0, 0x5e, 0, (byte) (InstanceIdentity.isIpv6(instance) ? 2 : 1), (byte) vrid
          });
    }
    byte[] octets = new byte[6];
    String[] parts = configuredMac.split(":", -1);
    for (int i = 0; i < 6; i++) {
      octets[i] = i < parts.length ? (byte) HexFormat.fromHexDigits(parts[i]) : (byte) vrid;
    }
    return MacAddress.of(octets);
  }

  /** Returns whether both descriptions result in the same kernel device, regardless of its use. */
  boolean isSameLink(VmacDevice other) {
    return parent.equals(other.parent)
        && name.equals(other.name)
        && Objects.equals(mac, other.mac)
        && Objects.equals(group, other.group())
        && Objects.equals(config.ipvlanMode(), other.config().ipvlanMode())
        && Objects.equals(config.ipvlanAddress(), other.config().ipvlanAddress());
  }

  /**
   * Returns whether the kernel would refuse to have both devices: they have the same name, or they
   * have the same parent and either the same MAC address or different kinds. A parent can carry
   * macvlans or ipvlans, but not both.
   */
  boolean collidesWith(VmacDevice other) {
    return name.equals(other.name)
        || (parent.equals(other.parent)
            && (mac == null ? other.mac != null : other.mac == null || mac.equals(other.mac)));
  }

  /** Returns whether an existing link has this device's kind, MAC address and parent. */
  boolean matches(Link link, @Nullable Link parentLink) {
    return (mac == null ? "ipvlan" : "macvlan").equals(link.kind())
        && (mac == null || mac.equals(link.mac()))
        && (parentLink == null || link.lowerIndex() == effectiveParentIndex(parentLink));
  }

  /**
   * Returns the index of the interface to which the kernel really attaches this device. That is
   * normally the parent. The kernel does not stack a macvlan on a macvlan or macvtap, or an ipvlan
   * on an ipvlan, and uses the parent's own lower device instead. The result is 0 if that lower
   * device is in another network namespace.
   */
  int effectiveParentIndex(Link parentLink) {
    String kind = parentLink.kind();
    boolean stacked =
        mac == null ? "ipvlan".equals(kind) : "macvlan".equals(kind) || "macvtap".equals(kind);
    return stacked ? parentLink.lowerIndex() : parentLink.index();
  }

  /**
   * Describes an instance's device and chooses its name. The first of these that applies is used:
   *
   * <ol>
   *   <li>The configured name, unless an interface that is neither macvlan nor ipvlan has it.
   *   <li>The name of a matching macvlan that already exists, such as one left by a killed daemon.
   *   <li>The first free name among PREFIX.VRID, PREFIX6.VRID (only for IPv6), PREFIX.VRID.1,
   *       PREFIX.VRID.2 and so on.
   * </ol>
   *
   * @param linkByName returns the existing link of a name, or null
   * @param allLinks all existing links
   * @param isNameTaken tests whether a name is assigned to another instance's device
   */
  static VmacDevice choose(
      VrrpInstance instance,
      VirtualMac config,
      String parent,
      @Nullable String name,
      String prefix,
      Function<String, @Nullable Link> linkByName,
      List<Link> allLinks,
      Predicate<String> isNameTaken) {
    MacAddress mac = config.ipvlan() ? null : mac(instance, config);
    VmacDevice device = new VmacDevice(parent, "", mac, config.group(), config);
    Link named = name == null ? null : linkByName.apply(name);
    if (name != null && (named == null || VMAC_LINK_KINDS.contains(named.kind()))) {
      return device.withName(name);
    }
    Link parentLink = linkByName.apply(parent);
    for (Link link : allLinks) {
      if (mac != null
          && parentLink != null
          && device.matches(link, parentLink)
          && !isNameTaken.test(link.name())) {
        return device.withName(link.name());
      }
    }
    for (String candidate : candidateNames(instance, prefix)) {
      Link existing = linkByName.apply(candidate);
      if (!isNameTaken.test(candidate)
          && (existing == null || device.matches(existing, parentLink))) {
        return device.withName(candidate);
      }
    }
    return device.withName(truncateName(prefix + "." + instance.virtualRouterId()));
  }

  private static List<String> candidateNames(VrrpInstance instance, String prefix) {
    List<String> names = new ArrayList<>();
    int vrid = instance.virtualRouterId();
    names.add(truncateName(prefix + "." + vrid));
    if (InstanceIdentity.isIpv6(instance)) {
      names.add(truncateName(prefix + "6." + vrid));
    }
    for (int i = 1; i < 1000; i++) {
      names.add(truncateName(prefix + "." + vrid + "." + i));
    }
    return names;
  }

  private static String truncateName(String name) {
    return name.length() <= MAX_NAME_LENGTH
        ? name
        : name.substring(name.length() - MAX_NAME_LENGTH);
  }

  private VmacDevice withName(String chosen) {
    return new VmacDevice(parent, chosen, mac, group, config);
  }

  /** Returns a description for messages, such as "macvlan vrrp.51 on eth0". */
  String describe() {
    return (mac == null ? "ipvlan " : "macvlan ") + name + " on " + parent;
  }
}
