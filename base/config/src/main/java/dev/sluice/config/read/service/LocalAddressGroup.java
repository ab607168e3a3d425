package dev.sluice.config.read.service;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.text.ConfigToken;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Collects the addresses of a {@code local_address_group} block, which comes from Alibaba's LVS and
 * DPVS. A full NAT service that names the group uses these source addresses toward its real
 * servers.
 */
public final class LocalAddressGroup {
  final String name;
  final List<InetAddress> addresses = new ArrayList<>();

  /** The addresses whose line names a device, to which sluice must add them. */
  private final List<VirtualAddress> placed = new ArrayList<>();

  LocalAddressGroup(String name) {
    this.name = name;
  }

  static void parseLine(LocalAddressGroup group, LineArguments args) {
    ConfigToken word = args.poll();
    List<InetAddress> all = word == null ? null : LocalAddressListType.parseRange(args, word);
    ConfigToken device = args.poll();
    if (all == null) {
      return;
    }
    group.addresses.addAll(all);
    if (device == null) {
      return;
    }
    if (!args.context().interfaceExists(device.text())
        && !args.context().allowsMissingInterfaces()) {
      args.diagnostics()
          .error(
              device.at(),
              "no-such-interface",
              "there is no interface '" + device.text() + "'",
              "the address is used, and has to be put on an interface elsewhere",
              "a name that 'ip link' shows");
      return;
    }
    all.forEach(address ->
        group.placed.add(
            VirtualAddress.of(address, address.getAddress().length * 8).on(device.text())));
  }

  /**
   * Returns the static addresses, plus those group addresses that name a device. DPVS also adds
   * them to that device.
   */
  public static List<VirtualAddress> placed(
      List<VirtualAddress> statics, Collection<LocalAddressGroup> groups) {
    List<VirtualAddress> all = new ArrayList<>(statics);
    for (LocalAddressGroup group : groups) {
      for (VirtualAddress address : group.placed) {
        if (all.stream().noneMatch(a -> a.address().equals(address.address()))) {
          all.add(address);
        }
      }
    }
    return all;
  }
}
