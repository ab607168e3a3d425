package dev.sluice.config.read.service;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.table.Args;
import dev.sluice.config.text.Word;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * {@code local_address_group}, a block of Alibaba's LVS and of DPVS: addresses that the servers of
 * some services see.
 */
public final class LocalAddressGroup {
  final String name;
  final List<InetAddress> addresses = new ArrayList<>();

  /** Those that have to be put on a device. */
  private final List<VirtualAddress> placed = new ArrayList<>();

  LocalAddressGroup(String name) {
    this.name = name;
  }

  static void line(LocalAddressGroup group, Args args) {
    Word word = args.poll();
    List<InetAddress> all = word == null ? null : LocalAddresses.range(args, word);
    Word device = args.poll();
    if (all == null) {
      return;
    }
    group.addresses.addAll(all);
    if (device == null) {
      return;
    }
    if (!args.context().interfaceExists(device.text()) && !args.context().interfacesMayCome()) {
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

  /** The addresses that are always there, also by these groups: DPVS puts them on the device. */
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
