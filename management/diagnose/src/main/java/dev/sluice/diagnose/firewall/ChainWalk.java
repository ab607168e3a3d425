package dev.sluice.diagnose.firewall;

import dev.sluice.diagnose.firewall.RuleEvaluator.Outcome;
import dev.sluice.diagnose.firewall.RuleEvaluator.Verdict;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Follows a {@link Packet} from all sources through chains that call each other. */
final class ChainWalk {
  /** The number of endings from which those with the same outcome are merged. */
  private static final int MAX_ENDINGS = 256;

  private final RuleListing listing;
  private final Packet packet;
  private final Predicate<String> skipped;
  private final Map<String, List<Ending>> known = new HashMap<>();
  private long steps;

  /**
   * One way in which the packet may leave a chain.
   *
   * @param sources the sources whose packets may take this way
   * @param cause the chain with the rule or the policy that decides
   * @param certain whether all conditions on this way were understood
   * @param targeted whether a rule on this way names the packet's destination address or port
   */
  record Ending(Outcome outcome, Ranges sources, String cause, boolean certain, boolean targeted) {}

  /**
   * Prepares a walk.
   *
   * @param skipped selects rules to leave out, by their text
   */
  ChainWalk(RuleListing listing, Packet packet, Predicate<String> skipped) {
    this.listing = listing;
    this.packet = packet;
    this.skipped = skipped;
  }

  /** Returns the sources of the endings that meet a condition. */
  static Ranges sources(List<Ending> endings, Predicate<Ending> which) {
    return Ranges.union(endings.stream().filter(which).map(Ending::sources).toList());
  }

  /** Returns a measure of the work so far: the rules and the address ranges that were visited. */
  long steps() {
    return steps;
  }

  /** Returns the endings of a chain that a hook calls, none of which is a return. */
  List<Ending> fromHook(NetfilterChain chain) {
    String policy = listing.location(chain) + ": policy " + (chain.drops() ? "drop" : "accept");
    Outcome last = chain.drops() ? Outcome.DROPPED : Outcome.ACCEPTED;
    return through(chain).stream()
        .map(e ->
            e.outcome == Outcome.RETURNED ? new Ending(last, e.sources, policy, true, false) : e)
        .toList();
  }

  private List<Ending> through(NetfilterChain chain) {
    String name = chain.table() + " " + chain.name();
    List<Ending> endings = known.get(name);
    if (endings == null) {
      known.put(name, List.of()); // The kernel allows no cycles.
      endings = merge(walk(chain));
      known.put(name, endings);
    }
    return endings;
  }

  private List<Ending> walk(NetfilterChain chain) {
    var endings = new ArrayList<Ending>();
    Ranges remaining = Ranges.ALL;
    Ranges mayHaveReturned = Ranges.NONE;
    for (String rule : chain.rules()) {
      steps++;
      if (remaining.isEmpty() || skipped.test(rule)) {
        continue;
      }
      for (Verdict verdict : RuleEvaluator.evaluate(rule, chain, listing, packet)) {
        Match match = verdict.match();
        Ranges hit = remaining.and(match.possible());
        boolean understood = match.certain().equals(match.possible());
        // kube-proxy, for example, returns for unmarked packets and masquerades all others.
        boolean certain = understood && hit.and(mayHaveReturned).isEmpty();
        if (!understood && verdict.outcome() == Outcome.RETURNED) {
          mayHaveReturned = mayHaveReturned.or(hit);
        }
        // ufw sends some ports straight to its policy, only to keep them out of its log.
        boolean targeted = verdict.targeted() && !verdict.chain().contains("skip-to-policy");
        Ranges continuing = Ranges.NONE;
        for (Ending e : endings(chain, rule, verdict)) {
          Ranges sources = hit.and(e.sources);
          if (e.outcome == Outcome.RETURNED && !verdict.leavesChain()) {
            continuing = continuing.or(e.sources);
          } else if (!sources.isEmpty()) {
            endings.add(
                new Ending(
                    e.outcome, sources, e.cause, certain && e.certain, targeted || e.targeted));
          }
        }
        remaining = remaining.minus(match.certain().minus(continuing));
        steps += remaining.bounds().size() / 64;
      }
    }
    endings.add(new Ending(Outcome.RETURNED, remaining, "", true, false));
    return endings;
  }

  private List<Ending> endings(NetfilterChain from, String rule, Verdict verdict) {
    Outcome outcome = verdict.outcome();
    NetfilterChain next = outcome == null ? listing.chain(from.table(), verdict.chain()) : null;
    if (next != null) {
      return through(next);
    }
    // A target that is not a chain, such as LOG, decides nothing.
    String cause = listing.location(from) + ": '" + FirewallRule.withoutCounters(rule) + "'";
    return List.of(
        new Ending(outcome == null ? Outcome.RETURNED : outcome, Ranges.ALL, cause, true, false));
  }

  /** Keeps a long list of bans from being repeated in every calling chain. */
  private static List<Ending> merge(List<Ending> endings) {
    if (endings.size() < MAX_ENDINGS) {
      return endings;
    }
    var merged = new ArrayList<Ending>();
    for (Ending first : endings) {
      Predicate<Ending> alike =
          e ->
              e.outcome == first.outcome
                  && e.certain == first.certain
                  && e.targeted == first.targeted;
      if (merged.stream().noneMatch(alike)) {
        merged.add(
            new Ending(
                first.outcome,
                sources(endings, alike),
                first.cause,
                first.certain,
                first.targeted));
      }
    }
    return merged;
  }
}
