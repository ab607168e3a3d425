package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ipvs.IpvsKey;
import java.net.InetAddress;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Resolves host names and port names in both directions, for ipvsadm's arguments and listings. A
 * lookup may block on DNS. {@link SystemNameLookup} is the real implementation, and {@link
 * #NUMERIC} resolves nothing.
 */
interface NameLookup {
  /** Resolves a host name to an IPv4 address. */
  Optional<InetAddress> address(String name);

  /**
   * Returns the port for a name such as {@code http}. Firewall-mark services use the names of TCP.
   */
  OptionalInt port(String name, IpvsKey.Kind kind);

  /** Returns the host name of a numeric address, if it has one. */
  Optional<String> hostName(String address);

  /** Returns the name of a port, such as {@code http} for 80, if it has one. */
  Optional<String> portName(int port, IpvsKey.Kind kind);

  /** The lookup for {@code -n}, which resolves no names. */
  NameLookup NUMERIC =
      new NameLookup() {
        @Override
        public Optional<InetAddress> address(String name) {
          return Optional.empty();
        }

        @Override
        public OptionalInt port(String name, IpvsKey.Kind kind) {
          return OptionalInt.empty();
        }

        @Override
        public Optional<String> hostName(String address) {
          return Optional.empty();
        }

        @Override
        public Optional<String> portName(int port, IpvsKey.Kind kind) {
          return Optional.empty();
        }
      };
}
