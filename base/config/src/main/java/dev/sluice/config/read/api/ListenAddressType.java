package dev.sluice.config.read.api;

import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses the value of {@code listen}: an IP address with a port, such as {@code 127.0.0.1:9180} or
 * {@code [::1]:9180}.
 */
record ListenAddressType() implements ValueType<ListenAddressType.Endpoint> {
  private static final int MAX_PORT = 65535;

  /** An address and a TCP port. */
  record Endpoint(InetAddress address, int port) {}

  /** Returns the endpoint, or null if the text is not a valid address with a port. */
  static @Nullable Endpoint parse(String text) {
    int colon = text.lastIndexOf(':');
    String host = colon < 0 ? "" : text.substring(0, colon);
    boolean bracketed = host.startsWith("[") && host.endsWith("]");
    String literal = bracketed ? host.substring(1, host.length() - 1) : host;
    InetAddress address = AddressLiterals.parse(literal);
    String port = text.substring(colon + 1);
    if (address == null
        || bracketed != literal.contains(":")
        || !port.matches("[0-9]{1,5}")
        || Integer.parseInt(port) < 1
        || Integer.parseInt(port) > MAX_PORT) {
      return null;
    }
    return new Endpoint(address, Integer.parseInt(port));
  }

  @Override
  public String syntax() {
    return "ADDRESS:PORT";
  }

  @Override
  public @Nullable Endpoint read(LineArguments args) {
    ConfigToken word = args.require("an address and a port, as 127.0.0.1:9180");
    if (word == null) {
      return null;
    }
    Endpoint endpoint = parse(word.text());
    if (endpoint == null) {
      args.invalid(
          word,
          "not-an-endpoint",
          "'" + word.text() + "' is not an address with a port",
          ValueTypes.isNumber(word.text())
              ? "listen 127.0.0.1:" + word.text()
              : "as 127.0.0.1:9180 or [::1]:9180");
    }
    return endpoint;
  }

  /** Returns examples of valid values, for tests. */
  @Override
  public List<String> validExamples() {
    return List.of("127.0.0.1:9180", "[::1]:1", "127.0.0.1:65535");
  }

  /** Returns examples of invalid values, for tests. */
  @Override
  public List<String> invalidExamples() {
    return List.of(
        "9180", "127.0.0.1", "127.0.0.1:0", "127.0.0.1:65536", "::1:9180", "localhost:1");
  }
}
