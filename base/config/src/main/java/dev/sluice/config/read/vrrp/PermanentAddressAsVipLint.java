package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.ParseContext;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Warns if all IPv4 addresses of a VRRP instance's interface are also configured as virtual
 * addresses. VRRP sends its adverts from a permanent address, so such an address is the host's own
 * and not a leftover from a time as master. It stays in every state, and two routers may answer for
 * it.
 *
 * <p>IPv6 needs no such check, because an IPv6 interface has its link-local address.
 */
final class PermanentAddressAsVipLint {
  private PermanentAddressAsVipLint() {}

  static void run(List<VrrpInstance> instances, ConfigurationBuilder config, ParseContext context) {
    Set<InetAddress> virtual = new HashSet<>();
    for (VrrpInstance instance : instances) {
      instance.held().addresses().stream().map(VirtualAddress::address).forEach(virtual::add);
      instance.held().excludedAddresses().stream()
          .map(VirtualAddress::address)
          .forEach(virtual::add);
    }
    Set<String> reported = new HashSet<>();
    for (VrrpInstance instance : instances) {
      String device = instance.interfaceName();
      VrrpInstanceBuilder builder = config.instances.get(instance.name());
      if (device == null
          || builder == null
          || instance.transport().unicastSource() != null
          || instance.transport().multicastSource() != null
          || !(instance.transport().multicastGroup() instanceof Inet4Address)) {
        continue;
      }
      List<InetAddress> own = context.environment().ipv4Addresses(device);
      if (!own.isEmpty() && virtual.containsAll(own) && reported.add(device)) {
        String address = Addresses.text(own.getFirst());
        context
            .diagnostics()
            .lint(
                builder.at,
                "own-address",
                "the virtual address "
                    + address
                    + " is also this machine's permanent address on "
                    + device,
                "the address stays on this machine in every VRRP state, so two routers may answer for it",
                "give "
                    + device
                    + " a permanent address that is not a virtual address, and let only VRRP add the virtual address");
      }
    }
  }
}
