package dev.sluice.config.read.service;

import dev.sluice.config.table.Args;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.Word;
import dev.sluice.linux.ObjectNames;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The value of {@code name} in a virtual server or a real server. */
final class NameType implements ValueType<String> {
  @Override
  public String syntax() {
    return "NAME";
  }

  @Override
  public @Nullable String read(Args args) {
    Word word = args.require("NAME");
    if (word == null) {
      return null;
    }
    String fault = ObjectNames.fault(word.text());
    if (fault != null) {
      args.invalid(word, "bad-name", fault, "a name such as web1 or shop/checkout");
      return null;
    }
    return word.text();
  }

  @Override
  public List<String> accepted() {
    return List.of("web1", "shop/checkout", "node-1.example.org");
  }

  @Override
  public List<String> refused() {
    return List.of("192.0.2.21", "192.0.2.10/tcp", "web:80", "-web", "80");
  }
}
