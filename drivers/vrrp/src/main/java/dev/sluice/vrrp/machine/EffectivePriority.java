package dev.sluice.vrrp.machine;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The priority that a VRRP instance advertises: the configured base priority plus one term for each
 * tracker, clamped to 1..254. For example, a tracked script with weight -20 contributes the term
 * -20 while it fails. An address owner (base 255) keeps its priority whatever the trackers add.
 *
 * <p>Two kinds of term override the sum:
 *
 * <ul>
 *   <li>{@link Source#PLANE}: an instance that lacks the data plane (the kernel's forwarding code)
 *       that it needs has priority 1, even if it is the owner. It then becomes MASTER only if no
 *       other router sends adverts.
 *   <li>{@link Source#PREDECESSOR}: an instance that resumes as MASTER after the previous daemon
 *       was killed keeps that daemon's last priority, until all trackers that affect the priority
 *       have reported.
 * </ul>
 *
 * @param base the configured priority, 1 to 255
 * @param terms the nonzero contributions, sorted so that equality does not depend on the order of
 *     events
 */
public record EffectivePriority(int base, List<Term> terms) {
  /** The name of the {@link Source#PREDECESSOR} term. */
  public static final String BEFORE_RESTART = "as before the restart";

  /** The priority of the router that owns the addresses. */
  public static final int OWNER = 255;

  /**
   * The contribution of one tracker to the priority.
   *
   * @param value the amount added, which is never 0
   */
  public record Term(Source source, String name, int value) {}

  /**
   * The kind of tracker from which a term comes. The lowercase names of the constants appear in
   * reports.
   */
  public enum Source {
    SCRIPT,
    INTERFACE,
    FILE,
    PROCESS,
    PROGRAM,
    BFD,
    PLANE,

    /**
     * Not a tracker: the term's value is the complete priority that the killed previous daemon last
     * advertised.
     */
    PREDECESSOR
  }

  private static final Comparator<Term> ORDER =
      Comparator.comparing(Term::source).thenComparing(Term::name);

  public EffectivePriority {
    terms = terms.stream().sorted(ORDER).toList();
  }

  /** Returns a priority without any terms. */
  public static EffectivePriority of(int base) {
    return new EffectivePriority(base, List.of());
  }

  /** Returns the priority to advertise. */
  public int value() {
    int sum = base;
    int resumedPriority = 0;
    for (int i = 0; i < terms.size(); i++) {
      Term term = terms.get(i);
      switch (term.source()) {
        case PLANE -> {
          return 1;
        }
        case PREDECESSOR -> resumedPriority = term.value();
        case SCRIPT, INTERFACE, FILE, PROCESS, PROGRAM, BFD -> sum += term.value();
      }
    }
    if (resumedPriority != 0) {
      return resumedPriority;
    }
    return base == OWNER ? OWNER : Math.clamp(sum, 1, 254);
  }

  /** Returns the term of the given tracker, or 0 if it has none. */
  public int term(Source source, String name) {
    for (Term term : terms) {
      if (term.source() == source && term.name().equals(name)) {
        return term.value();
      }
    }
    return 0;
  }

  /** Returns a copy in which the given tracker has this term. The value 0 removes the term. */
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

  /** Returns a copy with the same terms and another base priority. */
  public EffectivePriority withBase(int newBase) {
    return new EffectivePriority(newBase, terms);
  }

  /** Describes how the priority adds up, for example "base 100 −20 chk +5 eth1". */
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
