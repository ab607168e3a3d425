package dev.sluice.config.read.track;

import dev.sluice.config.table.Args;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Types.Weight;
import dev.sluice.config.text.Word;
import org.jspecify.annotations.Nullable;

/**
 * The lines of {@code track_*} blocks: {@code NAME [weight N [reverse]]}, and {@code fused} for
 * BFD.
 */
final class TrackLines {
  private TrackLines() {}

  static final String BFD = "bfd_instance";

  /** A line's name and weight; weight null: none written, or faulty. */
  record Line(Word name, @Nullable Weight weight, boolean fused, boolean faulty) {}

  static @Nullable Line read(Args args, int limit, String what) {
    Word name = args.tolerant().poll();
    if (name == null) {
      return null;
    }
    Weight weight = null;
    boolean fused = false;
    boolean faulty = false;
    boolean weighted = false;
    Word option;
    while ((option = args.poll()) != null) {
      switch (option.text()) {
        case "weight" -> {
          Word number = args.require("a weight");
          Integer value = number == null ? null : weight(args, number, limit, what, name.text());
          weighted = true;
          faulty |= number == null;
          weight = value == null ? null : new Weight(value, weight != null && weight.reverse());
        }
        case "reverse" -> weight = new Weight(weight == null ? 0 : weight.value(), true);
        case "noreverse" -> weight = new Weight(weight == null ? 0 : weight.value(), false);
        default -> {
          if (what.equals(BFD) && option.text().equals("fused")) {
            fused = true;
            continue;
          }
          // Without its weight, "wieght -20", it would be a FAULT. keepalived leaves it out, too.
          faulty |= !weighted;
          args.diagnostics()
              .error(
                  option.at(),
                  "unknown-option",
                  "unknown word '" + option.text() + "' for " + what + " " + name.text(),
                  weighted ? "it is skipped" : name.text() + " is not tracked",
                  what.equals(BFD) ? "weight N, reverse, fused" : "weight N, reverse");
        }
      }
    }
    return new Line(name, weight, fused, faulty);
  }

  private static @Nullable Integer weight(
      Args args, Word word, int limit, String what, String name) {
    String subject = what + " " + name;
    String otherwise =
        what.equals("interface")
            ? "its failure is a FAULT"
            : "the weight of the " + what + " applies";
    Args named = new Args(args.context(), subject, otherwise, args.words(), 0);
    Long value = Types.integer(named, word, -254, 254);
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
