package dev.sluice.config.read.track;

import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.table.ValueTypes.Weight;
import dev.sluice.config.text.ConfigToken;
import org.jspecify.annotations.Nullable;

/**
 * Parses one line of a {@code track_*} block in a VRRP instance or a sync group. The syntax is
 * {@code NAME [weight N [reverse]]}, and a BFD session may also have the option {@code fused}.
 */
final class TrackLineParser {
  private TrackLineParser() {}

  static final String BFD = "bfd_instance";

  /**
   * A parsed line.
   *
   * @param weight the weight, or null if it is missing or invalid
   * @param fused whether a timeout of this BFD session makes a backup take over immediately
   * @param faulty whether the line has an error for which it is dropped
   */
  record Line(ConfigToken name, @Nullable Weight weight, boolean fused, boolean faulty) {}

  static @Nullable Line read(LineArguments args, int maxWeight, String kind) {
    ConfigToken name = args.tolerant().poll();
    if (name == null) {
      return null;
    }
    Weight weight = null;
    boolean fused = false;
    boolean faulty = false;
    boolean weighted = false;
    ConfigToken option;
    while ((option = args.poll()) != null) {
      switch (option.text()) {
        case "weight" -> {
          ConfigToken number = args.require("a weight");
          Integer value =
              number == null ? null : parseWeight(args, number, maxWeight, kind, name.text());
          weighted = true;
          faulty |= number == null;
          weight = value == null ? null : new Weight(value, weight != null && weight.reverse());
        }
        case "reverse" -> weight = new Weight(weight == null ? 0 : weight.value(), true);
        case "noreverse" -> weight = new Weight(weight == null ? 0 : weight.value(), false);
        default -> {
          if (kind.equals(BFD) && option.text().equals("fused")) {
            fused = true;
            continue;
          }
          // Skipping a misspelled weight, as in "wieght -20", would turn the tracker's failure into
          // a FAULT. So the whole line is dropped, as in keepalived.
          faulty |= !weighted;
          args.diagnostics()
              .error(
                  option.at(),
                  "unknown-option",
                  "unknown word '" + option.text() + "' for " + kind + " " + name.text(),
                  weighted ? "it is skipped" : name.text() + " is not tracked",
                  kind.equals(BFD) ? "weight N, reverse, fused" : "weight N, reverse");
        }
      }
    }
    return new Line(name, weight, fused, faulty);
  }

  private static @Nullable Integer parseWeight(
      LineArguments args, ConfigToken word, int limit, String what, String name) {
    String subject = what + " " + name;
    String otherwise =
        what.equals("interface")
            ? "its failure is a FAULT"
            : "the weight of the " + what + " applies";
    LineArguments named = new LineArguments(args.context(), subject, otherwise, args.tokens(), 0);
    Long value = ValueTypes.integer(named, word, -254, 254);
    if (value == null) {
      return null;
    }
    if (Math.abs(value) > limit) {
      args.diagnostics()
          .error(
              word.at(),
              "out-of-range",
              subject + ": weight " + value + " is outside -" + limit + ".." + limit,
              (value > 0 ? "" : "-") + limit + " is used",
              "");
      return value > 0 ? limit : -limit;
    }
    return value.intValue();
  }
}
