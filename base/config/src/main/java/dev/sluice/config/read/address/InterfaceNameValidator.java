package dev.sluice.config.read.address;

import dev.sluice.config.table.ParseContext;
import dev.sluice.config.text.ConfigToken;

/**
 * Checks that an interface named in the configuration exists, and records missing ones in the
 * context. At the end of the load, {@code VrrpConfigResolver} decides whether they keep the daemon
 * from starting.
 */
public final class InterfaceNameValidator {
  private InterfaceNameValidator() {}

  /**
   * Records and reports the interface if it does not exist. With {@code dynamic_interfaces}, the
   * diagnostic is only an info.
   */
  public static void check(ParseContext context, ConfigToken name) {
    if (context.interfaceExists(name.text())) {
      return;
    }
    context.missingInterfaces().add(name.text());
    if (context.allowsMissingInterfaces()) {
      context
          .diagnostics()
          .info(
              name.at(),
              "no-such-interface",
              "there is no interface '" + name.text() + "' yet",
              "whatever needs it starts when it appears",
              "");
      return;
    }
    context
        .diagnostics()
        .warning(
            name.at(),
            "no-such-interface",
            "there is no interface '" + name.text() + "'",
            "",
            "'ip link' lists the interfaces; with dynamic_interfaces it may come later");
  }
}
