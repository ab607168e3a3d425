package dev.sluice.director.handover;

import dev.sluice.director.handover.Difference.Kind;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The differences that a {@link MoveRule} holds against some moves, and the words for them. */
record Objections(List<Difference> stops, List<Difference> delays) {
  static final Objections NONE = new Objections(List.of(), List.of());
  private static final Set<Kind> OUT_OF_SERVICE = Set.of(Kind.DRAINED, Kind.STANDBY);
  private static final int NAMED = 3;

  /** Those against several moves that happen together. */
  static Objections of(Stream<Objections> each) {
    List<Objections> all = each.toList();
    return new Objections(
        all.stream().flatMap(one -> one.stops.stream()).distinct().toList(),
        all.stream().flatMap(one -> one.delays.stream()).distinct().toList());
  }

  boolean has(Kind kind) {
    return kinds().contains(kind);
  }

  Set<Kind> kinds() {
    return Stream.concat(stops.stream(), delays.stream())
        .map(Difference::kind)
        .collect(Collectors.toSet());
  }

  /** What stops the move, in a sentence; empty: nothing. */
  String text() {
    return text(_ -> true);
  }

  private String text(Predicate<Kind> which) {
    return some(
        stops.stream().filter(d -> which.test(d.kind())).map(Difference::text).toList(), "; ");
  }

  /** Why an order is refused, with the remedy; null: it is not. */
  @Nullable String refusal() {
    List<String> remedies = stops.stream().map(Difference::remedy).distinct().toList();
    return remedies.isEmpty()
        ? null
        : text()
            + (remedies.size() == 1 ? remedies.getFirst() : Difference.SEE_STATUS)
            + SiteMove.FORCE;
  }

  /**
   * The verdict on an order. News of the peers may end a refusal, or show what --force breaks.
   *
   * @param obstacle a refusal that comes first; null: there is none
   */
  Verdict decide(
      @Nullable String obstacle,
      boolean force,
      Function<String, Verdict> refused,
      Verdict accepted) {
    String refusal = obstacle == null ? refusal() : obstacle;
    return refusal != null && !force
        ? new Verdict.Wait(refused.apply(refusal))
        : accepted.waitingIf(has(Kind.NO_REPORT));
  }

  private String losses() {
    return text(kind -> kind != Kind.NO_REPORT && !OUT_OF_SERVICE.contains(kind));
  }

  /** Adds the losses to a refusal that they may be the cause of. */
  String explain(String refusal) {
    return losses().isEmpty()
        ? refusal
        : refusal.replace(SiteMove.FORCE, ": " + losses() + SiteMove.FORCE);
  }

  /** Adds what a forced move breaks to a sentence about connections, which may be missing. */
  @Nullable String after(@Nullable String fate) {
    String drained = text(OUT_OF_SERVICE::contains);
    return ConnectionFate.join(
        ConnectionFate.join(fate, losses().isEmpty() ? null : "clients will fail: " + losses()),
        drained.isEmpty()
            ? null
            : "warning: " + drained + ", and gets the clients anyway: do not stop it");
  }

  /** The first few of a list, and the number of the others. */
  static String some(List<String> all, String separator) {
    return all.size() <= NAMED
        ? String.join(separator, all)
        : String.join(separator, all.subList(0, NAMED)) + " and " + (all.size() - NAMED) + " more";
  }
}
