package dev.sluice.config.read.service;

import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.linux.ObjectNames;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses and validates the value of {@code name} in a virtual server or a real server. Commands
 * accept this name instead of an address.
 */
final class ServerNameType implements ValueType<String> {
  @Override
  public String syntax() {
    return "NAME";
  }

  @Override
  public @Nullable String read(LineArguments args) {
    ConfigToken word = args.require("NAME");
    if (word == null) {
      return null;
    }
    String fault = ObjectNames.validationError(word.text());
    if (fault != null) {
      args.invalid(word, "bad-name", fault, "a name such as web1 or shop/checkout");
      return null;
    }
    return word.text();
  }

  /** Returns examples of valid values, for tests. */
  @Override
  public List<String> validExamples() {
    return List.of("web1", "shop/checkout", "node-1.example.org");
  }

  /** Returns examples of invalid values, for tests. */
  @Override
  public List<String> invalidExamples() {
    return List.of("192.0.2.21", "192.0.2.10/tcp", "web:80", "-web", "80");
  }
}
