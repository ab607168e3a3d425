package dev.sluice.config.read.address;

import dev.sluice.config.table.LineArguments;
import dev.sluice.config.text.ConfigToken;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Resolves iproute2's names of routing tables, protocols, scopes, TOS values and realms to numbers.
 * The lookup tries the built-in names, then iproute2's files such as {@code rt_tables}, and then
 * parses the token as a number.
 */
final class Iproute2Names {
  /** The built-in names of scopes, with the kernel's numbers. */
  static final Map<String, Integer> SCOPES =
      Map.of("global", 0, "universe", 0, "nowhere", 255, "host", 254, "link", 253, "site", 200);

  private static final Map<String, Integer> TABLES =
      Map.of("default", 253, "main", 254, "local", 255);
  private static final Map<String, Integer> PROTOCOLS =
      Map.of(
          "redirect",
          1,
          "kernel",
          2,
          "boot",
          3,
          "static",
          4,
          "ra",
          9,
          "dhcp",
          16,
          "keepalived",
          18);

  private Iproute2Names() {}

  static @Nullable Integer table(LineArguments args, ConfigToken word) {
    return resolve(args, word, "rt_tables", TABLES, Integer.MAX_VALUE);
  }

  static @Nullable Integer protocol(LineArguments args, ConfigToken word) {
    return resolve(args, word, "rt_protos", PROTOCOLS, 255);
  }

  static @Nullable Integer scope(LineArguments args, ConfigToken word) {
    return resolve(args, word, "rt_scopes", SCOPES, 255);
  }

  static @Nullable Integer tos(LineArguments args, ConfigToken word) {
    return resolve(args, word, "rt_dsfield", Map.of(), 255);
  }

  /** Replaces the realm names in {@code [FROM/]TO} with their numbers. */
  static String realms(LineArguments args, String text) {
    return Arrays.stream(text.split("/", -1))
        .map(realm -> args.context().routeNumberOrName("rt_realms", realm))
        .collect(Collectors.joining("/"));
  }

  private static @Nullable Integer resolve(
      LineArguments args, ConfigToken word, String kind, Map<String, Integer> known, int max) {
    Integer found = known.get(word.text());
    if (found == null) {
      found = args.context().routeNumber(kind, word.text()).orElse(null);
    }
    if (found == null) {
      found = number(word.text(), max);
    }
    if (found == null) {
      args.diagnostics()
          .error(
              word.at(),
              "unknown-value",
              "'" + word.text() + "' is neither a number nor a name of " + kind,
              "it is ignored",
              "a number up to "
                  + max
                  + ", or a name of "
                  + args.context().routeDirectories().etc().resolve(kind));
    }
    return found;
  }

  private static @Nullable Integer number(String text, int max) {
    try {
      long value =
          text.startsWith("0x") ? Long.parseLong(text.substring(2), 16) : Long.parseLong(text);
      return value >= 0 && value <= max ? (int) value : null;
    } catch (NumberFormatException e) {
      return null;
    }
  }
}
