package dev.sluice.vrrp.machine;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Base priority plus what the trackers add, clamped to 1..254. An address owner (255) keeps its
 * priority with any trackers.
 *
 * <p>Two terms decide alone. Without the plane that it needs an instance that is not in FAULT has
 * priority 1, an owner too: it takes the addresses only where nobody else speaks. One that goes on
 * where a killed predecessor left off keeps that one's priority until everything that moves it has
 * reported.
 *
 * @param base 1..255 as configured
 * @param terms contributions other than 0, sorted, so that the order of events leaves no trace
 */
public record EffectivePriority(int base, List<Term> terms) {
  /** The name of the term that is {@link Source#PREDECESSOR}'s. */
  public static final String BEFORE_RESTART = "as before the restart";

  /** The owner's priority. */
  public static final int OWNER = 255;

  /**
   * One tracker's contribution.
   *
   * @param value never 0
   */
  public record Term(Source source, String name, int value) {}

  /** The kind of a tracker. */
  public enum Source {
    SCRIPT,
    INTERFACE,
    FILE,
    PROCESS,
    PROGRAM,
    BFD,
    PLANE,

    /** The term is the whole priority: what a killed predecessor said last. */
    PREDECESSOR
  }

  private static final Comparator<Term> ORDER =
      Comparator.comparing(Term::source).thenComparing(Term::name);

  public EffectivePriority {
    terms = terms.stream().sorted(ORDER).toList();
  }

  /** A priority without trackers. */
  public static EffectivePriority of(int base) {
    return new EffectivePriority(base, List.of());
  }

  /** The priority in adverts. */
  public int value() {
    int sum = base;
    int kept = 0;
    for (int i = 0; i < terms.size(); i++) {
      Term term = terms.get(i);
      switch (term.source()) {
        case PLANE -> {
          return 1;
        }
        case PREDECESSOR -> kept = term.value();
        case SCRIPT, INTERFACE, FILE, PROCESS, PROGRAM, BFD -> sum += term.value();
      }
    }
    if (kept != 0) {
      return kept;
    }
    return base == OWNER ? OWNER : Math.clamp(sum, 1, 254);
  }

  /** The term of this tracker; 0: none. */
  public int term(Source source, String name) {
    for (Term term : terms) {
      if (term.source() == source && term.name().equals(name)) {
        return term.value();
      }
    }
    return 0;
  }

  /** With this tracker's contribution set; 0 takes it away. */
  public EffectivePriority with(Source source, String name, int value) {
    List<Term> next = new ArrayList<>(terms.size() + 1);
    boolean replaced = false;
    for (Term term : terms) {
      if (term.source() == source && term.name().equals(name)) {
        if (value != 0) {
          next.add(new Term(source, name, value));
        }
        replaced = true;
      } else {
        next.add(term);
      }
    }
    if (!replaced && value != 0) {
      next.add(new Term(source, name, value));
    }
    return new EffectivePriority(base, next);
  }

  /** These trackers with another base priority. */
  public EffectivePriority withBase(int other) {
    return new EffectivePriority(other, terms);
  }

  /** The sum in words: "base 100 −20 chk +5 eth1". */
  public String describe() {
    StringBuilder text = new StringBuilder("base ").append(base);
    for (Term term : terms) {
      switch (term.source()) {
        case PLANE ->
            text.append(", lowered to 1 because of the forwarding plane ").append(term.name());
        case PREDECESSOR -> text.append(", ").append(term.value()).append(' ').append(term.name());
        case SCRIPT, INTERFACE, FILE, PROCESS, PROGRAM, BFD ->
            text.append(term.value() < 0 ? " −" : " +")
                .append(Math.abs(term.value()))
                .append(' ')
                .append(term.name());
      }
    }
    return text.toString();
  }
}
