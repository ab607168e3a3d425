package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsService;
import java.util.ArrayList;
import java.util.List;

/**
 * Formats endpoints, firewall marks, scheduler flags and netmasks as ipvsadm does, for both its
 * listings and its saved rules.
 */
final class IpvsadmFieldFormatter {
  private IpvsadmFieldFormatter() {}

  /**
   * Formats an address and a port, such as {@code 192.0.2.1:80}, {@code vip.example.com:http} or
   * {@code [2001:db8::1]:80}.
   */
  static String endpoint(String address, int port, IpvsKey.Kind kind, NameLookup names) {
    String host = names.hostName(address).orElse(address);
    String shown = host.indexOf(':') < 0 ? host : "[" + host + "]";
    // Port names depend on the protocol, and a firewall-mark service has no protocol.
    boolean named = port != 0 && kind != IpvsKey.Kind.FWM;
    String number = Integer.toString(port);
    return shown + ":" + (named ? names.portName(port, kind).orElse(number) : number);
  }

  /** Formats a firewall mark as a signed 32-bit number, as the IPVS tools do. */
  static String signedMark(long mark) {
    return Integer.toString((int) mark);
  }

  /**
   * Returns the names of the service's scheduler flags, such as {@code sh-fallback} or {@code
   * flag-3}. The first two flags have descriptive names only with the schedulers sh and mh.
   */
  static List<String> flags(IpvsService service) {
    var flagNames = new ArrayList<String>();
    String scheduler = service.scheduler();
    boolean named = scheduler.equals("sh") || scheduler.equals("mh");
    if ((service.flags() & IpvsService.FALLBACK) != 0) {
      flagNames.add(named ? scheduler + "-fallback" : "flag-1");
    }
    if ((service.flags() & IpvsService.PORT) != 0) {
      flagNames.add(named ? scheduler + "-port" : "flag-2");
    }
    if ((service.flags() & IpvsService.THIRD) != 0) {
      flagNames.add("flag-3");
    }
    return flagNames;
  }

  /** Returns whether persistence groups clients by a subnet, and not by their whole address. */
  static boolean hasPersistenceNetmask(IpvsService service) {
    return service.clientPrefix() != (service.key().ipv6() ? 128 : 32);
  }

  /**
   * Formats the persistence netmask as {@code -M} accepts it: dotted for IPv4, and as a prefix
   * length for IPv6.
   */
  static String netmask(IpvsService service) {
    if (service.key().ipv6()) {
      return Integer.toString(service.clientPrefix());
    }
    int mask = service.clientPrefix() == 0 ? 0 : -1 << (32 - service.clientPrefix());
    return (mask >>> 24)
        + "."
        + (mask >>> 16 & 255)
        + "."
        + (mask >>> 8 & 255)
        + "."
        + (mask & 255);
  }
}
