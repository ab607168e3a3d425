package dev.sluice.diagnose.firewall;

import dev.sluice.diagnose.firewall.Rule.Change;
import dev.sluice.diagnose.firewall.Rule.Effect;
import dev.sluice.diagnose.firewall.Rule.Notrack;
import dev.sluice.diagnose.firewall.Rule.SetMark;
import dev.sluice.diagnose.firewall.Rule.Step;
import dev.sluice.diagnose.firewall.Rule.Test;
import dev.sluice.diagnose.firewall.Rule.Verdict;
import dev.sluice.diagnose.firewall.Rule.VerdictMap;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Follows a {@link Packet} through the firewall, for all its open addresses at once. Where a test
 * is uncertain, the packet takes both ways. So an address that is missing from {@link #passed} is
 * dropped for sure, and one without an {@link Event} passes unchanged for sure. An instance makes
 * one walk.
 */
final class ChainWalk {
  /** The priority at which conntrack gives a packet its state. */
  private static final int CONNTRACK = -200;

  /** What has happened to the packet, in the order of the walk. */
  final List<Event> events = new ArrayList<>();

  /** The addresses that may leave the last chain, in each state. */
  Map<State, Ranges> passed = Map.of(new State(0L, false), Ranges.ALL);

  /** The addresses whose packets may have been sent to another destination. */
  Ranges diverted = Ranges.NONE;

  /** The sets of ports that the packet was compared with. */
  final Set<Ranges> ports = Collections.newSetFromMap(new IdentityHashMap<>());

  /** A measure of the work so far. */
  long steps = 1;

  private final Firewall firewall;
  private final Packet packet;
  private final List<String> ownDevices;
  private Map<State, Ranges> accepted = Map.of();

  /**
   * What earlier rules have done to a packet that later ones can see.
   *
   * @param mark the firewall mark, or null if it is unknown
   */
  record State(@Nullable Long mark, boolean untracked) {}

  /**
   * A step that some packets may take.
   *
   * @param base the chain that the hook has called
   * @param certain whether the rule and the rules that lead to it were understood
   * @param targeted whether the rule itself selects a destination address or port
   */
  record Event(
      Chain base, Rule rule, Step step, Ranges addresses, boolean certain, boolean targeted) {}

  /**
   * Prepares a walk.
   *
   * @param ownDevices the interfaces that never see the packets which arrive on another one
   */
  ChainWalk(Firewall firewall, Packet packet, List<String> ownDevices) {
    this.firewall = firewall;
    this.packet = packet;
    this.ownDevices = ownDevices;
  }

  /** Walks through all chains on the packet's path, and those of bridges only on request. */
  ChainWalk run(boolean bridges) {
    return run(
        firewall.chains(packet.path(), packet.ipv6()).stream()
            .filter(chain -> bridges || !chain.table().family.equals("bridge"))
            .toList());
  }

  /** Walks through these chains, from the states in {@link #passed}. */
  ChainWalk run(List<Chain> chains) {
    for (Chain chain : chains) {
      // The order of chains with the same priority is unknown, and with it the marks that they see.
      boolean races = chains.stream().anyMatch(other -> setsMarksBeside(other, chain));
      forgetMarksIf(races);
      hook(chain);
      forgetMarksIf(races);
    }
    return this;
  }

  private static boolean setsMarksBeside(Chain other, Chain chain) {
    return other.priority() == chain.priority()
        && other.hook().equals(chain.hook())
        && !(other.table().equals(chain.table()) && other.name().equals(chain.name()))
        && !other.rules().isEmpty()
        && other.table().setsMarks();
  }

  private void forgetMarksIf(boolean races) {
    if (races) {
      Map<State, Ranges> before = passed;
      passed = new HashMap<>();
      before.forEach((state, some) -> add(passed, new State(null, state.untracked), some));
    }
  }

  /** Returns the addresses whose packets are dropped for sure. */
  Ranges blocked() {
    return Ranges.ALL.minus(Ranges.union(passed.values())).minus(diverted);
  }

  private void hook(Chain chain) {
    Match applies = applies(chain);
    Packet seen = applies.equals(Match.YES) ? view(chain) : onOtherDevice(view(chain));
    accepted = new HashMap<>();
    Map<State, Ranges> entering = new HashMap<>();
    passed.forEach((state, some) -> {
      boolean skips = applies.isNever() || (chain.nat() && state.untracked);
      add(accepted, state, skips ? some : some.minus(applies.certain()));
      add(entering, state, skips ? Ranges.NONE : some);
    });
    boolean certain = applies.equals(Match.YES);
    var policy = new Rule(chain.location(), () -> "", List.of());
    new Run(chain, chain, seen)
        .call(entering, certain)
        .forEach((state, some) -> {
          add(accepted, state, chain.drops() ? Ranges.NONE : some);
          if (chain.drops()) {
            events.add(new Event(chain, policy, Verdict.DROP, some, certain, false));
          }
        });
    passed = accepted;
  }

  private Match applies(Chain chain) {
    if (chain.nat()) {
      return packet.test(Field.STATE, -1, Match.of(Field.STATE.of("new")));
    } else if (!chain.hook().endsWith("gress")) {
      boolean doubtful = chain.table().family.equals("bridge") || packet.path().mayMiss(chain);
      return doubtful ? Match.PERHAPS : Match.YES;
    }
    // A packet also passes the interfaces below its own, such as the ports of a bond.
    boolean ingress = chain.hook().equals("ingress");
    List<String> devices = firewall.devices(chain);
    Match own =
        packet.test(
            ingress ? Field.IN_DEVICE : Field.OUT_DEVICE,
            -1,
            Match.of(Ranges.union(devices.stream().map(Field::devices).toList())));
    boolean elsewhere =
        !devices.isEmpty()
            && devices.stream()
                .allMatch(d -> d.equals("lo") || (ingress && ownDevices.contains(d)));
    return own.isNever() && !elsewhere ? Match.PERHAPS : own;
  }

  /** Returns what is known of the packet at a chain's hook. */
  private Packet view(Chain chain) {
    return switch (chain.hook()) {
      case "ingress", "prerouting", "input" -> packet.with(Field.OUT_DEVICE, Ranges.of(0));
      case "output" -> packet.with(Field.IN_DEVICE, Ranges.of(0));
      case "postrouting", "egress" -> packet.with(Field.IN_DEVICE, Ranges.ALL);
      default -> packet;
    };
  }

  private static Packet onOtherDevice(Packet packet) {
    return packet.with(Field.IN_DEVICE, Ranges.ALL).with(Field.OUT_DEVICE, Ranges.ALL);
  }

  private static void add(Map<State, Ranges> flow, State state, Ranges some) {
    if (!some.isEmpty()) {
      flow.merge(state, some, Ranges::or);
    }
  }

  /** One call of a chain. */
  private final class Run {
    private final Chain chain;

    /** The chain that the hook has called, and what is known of the packet there. */
    private final Chain base;

    private final Packet seen;
    private final Map<State, Ranges> returned = new HashMap<>();

    /** The packets that go on to the next rule. */
    private Map<State, Ranges> next = new HashMap<>();

    Run(Chain chain, Chain base, Packet seen) {
      this.chain = chain;
      this.base = base;
      this.seen = seen;
    }

    private boolean isBeforeConntrack() {
      return base.hook().equals("ingress")
          || base.table().family.equals("bridge")
          || (base.priority() <= CONNTRACK && base.hook().matches("prerouting|output"));
    }

    /** Passes packets through the chain, and returns those that come back to its caller. */
    Map<State, Ranges> call(Map<State, Ranges> entering, boolean certain) {
      Map<State, Ranges> current = entering;
      for (Rule rule : chain.rules()) {
        if (current.isEmpty() || steps > FirewallAudit.MAX_STEPS) {
          break;
        }
        next = new HashMap<>();
        current.forEach((state, some) -> apply(rule, state, some, certain));
        current = next;
      }
      current.forEach((state, some) -> add(returned, state, some));
      return returned;
    }

    private void apply(Rule rule, State entering, Ranges addresses, boolean reachedForSure) {
      steps += 1 + addresses.bounds().size() / 256;
      State state = entering;
      Ranges some = addresses;
      boolean certain = reachedForSure;
      boolean targeted = false;
      var tests = new ArrayList<Test>();
      for (Step step : rule.steps()) {
        if (step instanceof Test test) {
          tests.add(test);
          targeted |= test.namesDestination();
          continue;
        }
        Match when = matches(tests, state);
        tests.clear();
        add(next, state, some.minus(when.certain()));
        certain &= some.and(when.possible()).equals(some.and(when.certain()));
        some = some.and(when.possible());
        if (some.isEmpty()) {
          return;
        }
        state = take(new Event(base, rule, step, some, certain, targeted), state);
        if (state == null) {
          return;
        }
      }
      add(next, state, some);
    }

    /** Takes a step. Returns the state in which the rule goes on, or null if the rule ends. */
    private @Nullable State take(Event event, State state) {
      if (event.step instanceof VerdictMap map) {
        choose(map, event, state);
        return null;
      }
      events.add(event);
      Ranges some = event.addresses;
      switch (event.step) {
        case SetMark set -> {
          return new State(set.applyTo(state.mark), state.untracked);
        }
        case Notrack _ -> {
          // What IPVS has forwarded has been through conntrack already.
          boolean late = packet.values().containsKey(Field.SERVICE_PORT) || !isBeforeConntrack();
          return new State(state.mark, state.untracked || !late);
        }
        case Change(Effect effect, _, _) when effect == Effect.DESTINATION_NAT ->
            diverted = diverted.or(some);
        case Change(Effect effect, _, _) -> {
          add(accepted, state, effect == Effect.REWRITE ? Ranges.NONE : some);
          return effect == Effect.SOURCE_NAT ? null : state;
        }
        case Verdict verdict -> decide(verdict, event, state);
        case Test _, VerdictMap _ -> add(next, state, some);
      }
      return null;
    }

    private void decide(Verdict verdict, Event event, State state) {
      Chain called = chain.table().chains.get(verdict.chain());
      Map<State, Ranges> these = Map.of(state, event.addresses);
      switch (verdict.kind()) {
        case DROP -> {}
        case ACCEPT -> add(accepted, state, event.addresses);
        case RETURN -> add(returned, state, event.addresses);
        case JUMP, GOTO -> {
          if (called == null) {
            events.add(new Event(base, event.rule, Change.UNKNOWN, event.addresses, false, false));
          }
          Map<State, Ranges> to = verdict.kind() == Verdict.Kind.JUMP ? next : returned;
          (called == null ? these : new Run(called, base, seen).call(these, event.certain))
              .forEach((after, some) -> add(to, after, some));
        }
      }
    }

    private void choose(VerdictMap map, Event event, State state) {
      Ranges rest = event.addresses;
      for (Map.Entry<Step, Test> choice : map.choices().get().entrySet()) {
        Match when = matches(List.of(choice.getValue()), state);
        Ranges some = event.addresses.and(when.possible());
        rest = rest.minus(when.certain());
        if (!some.isEmpty()) {
          boolean certain = event.certain && some.minus(when.certain()).isEmpty();
          boolean targeted = event.targeted || choice.getValue().namesDestination();
          State after =
              take(new Event(base, event.rule, choice.getKey(), some, certain, targeted), state);
          add(next, state, after == null ? Ranges.NONE : some);
        }
      }
      add(next, state, rest);
    }

    /** Evaluates tests. A named set comes last, so that it is read only if the rest can match. */
    private Match matches(List<Test> tests, State state) {
      Match all = Match.YES;
      for (boolean named : new boolean[] {false, true}) {
        for (Test test : tests) {
          if (test.named() == named && !all.isNever()) {
            List<Match> rows =
                test.rows().get().stream().map(r -> matches(test, r, state)).toList();
            all = all.and(test.negated() ? Match.any(rows).not() : Match.any(rows));
            steps += rows.size() / 16;
          }
        }
      }
      return all;
    }

    private Match matches(Test test, List<Match> row, State state) {
      Match all = Match.YES;
      for (int i = 0; i < row.size(); i++) {
        Field field = test.fields().get(i);
        Packet now = seen;
        if (field == Field.MARK) {
          now = seen.with(field, state.mark == null ? null : Ranges.of(state.mark));
        } else if ((field == Field.STATE || field == Field.STATUS) && isBeforeConntrack()) {
          now = seen.with(field, Ranges.ALL);
        } else if ((field == Field.STATE || field == Field.STATUS) && state.untracked) {
          now = seen.with(field, field == Field.STATE ? field.of("untracked") : Ranges.ALL);
        } else if (field.name().endsWith("_PORT")) {
          // A mask would cut a range of ports into too many parts.
          now = test.mask() == -1 ? seen : seen.with(field, Ranges.ALL);
          ports.add(row.get(i).certain());
          ports.add(row.get(i).possible());
        }
        all = all.and(now.test(field, test.mask(), row.get(i)));
      }
      return all;
    }
  }
}
