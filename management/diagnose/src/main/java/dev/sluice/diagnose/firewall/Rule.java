package dev.sluice.diagnose.firewall;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A firewall rule, in the same form for nftables and iptables. The parsers drop only what is known
 * to have no effect on a packet. What they do not understand becomes a test of {@link
 * Field#UNKNOWN}, or an {@link Effect#UNKNOWN}.
 *
 * @param location the table and the chain, such as {@code table inet filter, chain input}
 * @param text returns the rule as its tool lists it, which may run that tool
 */
record Rule(String location, Supplier<String> text, List<Step> steps) {
  /** A part of a rule. A packet passes the parts in their order, up to a test that fails. */
  sealed interface Step {}

  /**
   * Requires the fields to equal one of the rows.
   *
   * @param mask the bits of the fields that count
   * @param rows returns, for each row and field, the values that are or may be listed there
   * @param named whether the rows are a set that has to be read from the kernel
   */
  record Test(
      List<Field> fields,
      long mask,
      boolean negated,
      Supplier<List<List<Match>>> rows,
      boolean named)
      implements Step {
    static final Test PERHAPS = of(Field.UNKNOWN, null, false);
    static final Test NEVER = of(Field.UNKNOWN, Ranges.NONE, false);

    /** Returns a test of one field, whose values are null if they were not understood. */
    static Test of(Field field, @Nullable Ranges values, boolean negated) {
      return masked(field, -1, values, negated);
    }

    static Test masked(Field field, long mask, @Nullable Ranges values, boolean negated) {
      List<List<Match>> rows = List.of(List.of(Match.of(values)));
      return new Test(List.of(field), mask, negated, () -> rows, false);
    }

    static Test is(Field field, String symbol) {
      return of(field, field.parse(symbol), false);
    }

    /** Returns whether the test lists the values of one field in the rule itself. */
    boolean isPlain() {
      return fields.size() == 1 && mask == -1 && !negated && !named;
    }

    /** Returns whether the test selects packets by their destination address or port. */
    boolean namesDestination() {
      return !negated
          && (fields.contains(Field.DESTINATION) || fields.contains(Field.DESTINATION_PORT));
    }
  }

  /** Ends the rule. {@code chain} is the target of a jump or a goto, and otherwise empty. */
  record Verdict(Kind kind, String chain) implements Step {
    static final Verdict ACCEPT = new Verdict(Kind.ACCEPT, "");
    static final Verdict DROP = new Verdict(Kind.DROP, "");

    enum Kind {
      ACCEPT,
      DROP,
      RETURN,
      JUMP,
      GOTO
    }
  }

  /** Takes the step whose test holds. The tests exclude each other. */
  record VerdictMap(Supplier<Map<Step, Test>> choices) implements Step {}

  /** Sets the mark to {@code (mark & keep) ^ flip}, or to an unknown value without {@code flip}. */
  record SetMark(long keep, @Nullable Long flip) implements Step {
    static final SetMark UNKNOWN = new SetMark(0, null);

    @Nullable Long applyTo(@Nullable Long mark) {
      return flip == null || keep == 0 ? flip : mark == null ? null : (Long) ((mark & keep) ^ flip);
    }

    boolean maySet(long mark) {
      return flip == null || ((mark ^ flip) & ~keep) == 0;
    }
  }

  /** Hides the packet from conntrack. */
  record Notrack() implements Step {}

  /**
   * Changes the packet, or does something unknown to it.
   *
   * @param address the addresses that the packet may get; none if it keeps its own
   * @param port the same for the port
   */
  record Change(Effect effect, Ranges address, Ranges port) implements Step {
    static final Change OTHER = new Change(Effect.REWRITE, Ranges.NONE, Ranges.NONE);
    static final Change UNKNOWN = new Change(Effect.UNKNOWN, Ranges.NONE, Ranges.NONE);

    /** Stands for statements that a listing does not show, which may also be NAT. */
    static final Change HIDDEN = new Change(Effect.UNKNOWN, Ranges.ALL, Ranges.ALL);
  }

  /** What a {@link Change} does. NAT ends the chain. */
  enum Effect {
    SOURCE_NAT,
    DESTINATION_NAT,
    /** It writes to a header. An address or a port is the new destination. */
    REWRITE,
    /** It may also drop or accept the packet. */
    UNKNOWN
  }

  /** Names the rule for a message. */
  String cause() {
    return location + ": " + (steps.isEmpty() ? "policy drop" : "'" + text.get() + "'");
  }

  /** Returns the values of a field that the rule may select; all, unless a plain test says so. */
  Ranges selects(Field field) {
    Ranges values = Ranges.ALL;
    for (int i = 0; i < steps.size() && steps.get(i) instanceof Test test; i++) {
      if (test.isPlain() && test.fields.getFirst() == field) {
        values = values.and(test.rows.get().getFirst().getFirst().possible());
      }
    }
    return values;
  }

  <T extends Step> Stream<T> all(Class<T> kind) {
    return steps.stream().filter(kind::isInstance).map(kind::cast);
  }
}
