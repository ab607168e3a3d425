package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ipvs.IpvsKey;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The {@link NameLookup} that uses the host's resolver for addresses, and {@code /etc/services} for
 * ports. That file is read on first use, and reverse lookups are cached. The class is not
 * thread-safe; each ipvsadm command has its own instance.
 */
final class SystemNameLookup implements NameLookup {
  private static final Path SERVICES = Path.of("/etc/services");

  private final Map<String, Integer> ports = new HashMap<>();
  private final Map<String, String> portNames = new HashMap<>();
  private final Map<String, Optional<String>> hosts = new HashMap<>();
  private boolean servicesLoaded;

  @Override
  public Optional<InetAddress> address(String name) {
    try {
      return Arrays.stream(InetAddress.getAllByName(name))
          .filter(a -> a instanceof Inet4Address)
          .findFirst();
    } catch (UnknownHostException e) {
      return Optional.empty();
    }
  }

  @Override
  public OptionalInt port(String name, IpvsKey.Kind kind) {
    readServices();
    Integer port = ports.get(name + "/" + protocol(kind));
    return port == null ? OptionalInt.empty() : OptionalInt.of(port);
  }

  @Override
  public Optional<String> hostName(String address) {
    return hosts.computeIfAbsent(
        address,
        a -> {
          String name = InetAddress.ofLiteral(a).getHostName();
          // If the reverse lookup fails, getHostName returns the address itself, possibly in
          // another notation.
          return name.indexOf(':') >= 0 || name.equals(a) ? Optional.empty() : Optional.of(name);
        });
  }

  @Override
  public Optional<String> portName(int port, IpvsKey.Kind kind) {
    readServices();
    return Optional.ofNullable(portNames.get(port + "/" + protocol(kind)));
  }

  private static String protocol(IpvsKey.Kind kind) {
    return switch (kind) {
      case UDP -> "udp";
      case SCTP -> "sctp";
      case TCP, FWM -> "tcp";
    };
  }

  private void readServices() {
    if (servicesLoaded) {
      return;
    }
    servicesLoaded = true;
    List<String> lines;
    try {
      lines = Files.readAllLines(SERVICES, StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      return; // Without the file, ports are shown and accepted only as numbers.
    }
    for (String line : lines) {
      String text = line.indexOf('#') < 0 ? line : line.substring(0, line.indexOf('#'));
      String[] words = text.strip().split("\\s+", -1);
      int slash = words.length < 2 ? -1 : words[1].indexOf('/');
      OptionalInt port =
          slash < 0
              ? OptionalInt.empty()
              : AddressAndPort.parseNumber(words[1].substring(0, slash), 0, 65535);
      if (port.isEmpty()) {
        continue;
      }
      String protocol = words[1].substring(slash + 1).toLowerCase(Locale.ROOT);
      portNames.putIfAbsent(port.getAsInt() + "/" + protocol, words[0]);
      for (int i = 0; i < words.length; i++) {
        if (i != 1) {
          ports.putIfAbsent(words[i] + "/" + protocol, port.getAsInt());
        }
      }
    }
  }
}
