package dev.sluice.config.read.address;

import dev.sluice.config.table.Context;
import dev.sluice.config.text.Word;

/** Checks that named interfaces exist; the daemon's consequence is decided at the end of a load. */
public final class InterfaceNames {
  private InterfaceNames() {}

  /** Reports an interface that is missing. */
  public static void check(Context context, Word name) {
    if (context.interfaceExists(name.text())) {
      return;
    }
    context.missingInterfaces().add(name.text());
    if (context.interfacesMayCome()) {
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
