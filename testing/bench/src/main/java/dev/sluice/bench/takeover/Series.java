package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.EventRange;
import dev.sluice.bench.takeover.Features.ServiceKind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * The events that one pair of directors goes through in the pairwise test, beginning with a cold
 * start. A seed generates an endless sequence of series, which alternates between a long series
 * with all services and all events, and a short one with a single kind of service.
 *
 * @param seed the seed that chooses the series' services
 * @param directors the family of the addresses by which the directors know each other
 * @param alone the only kind of service in the configuration, or null if it has all kinds
 */
record Series(long seed, Family directors, @Nullable ServiceKind alone, List<Step> steps) {
  private static final int DISTURBANCES_WHEN_ALONE = 2;

  /** What can happen; docs/development/pairwise.md#events describes each. */
  enum Action {
    COLD_START,
    POWER_CUT,
    KILL,
    STOP,
    RETURN,
    FREEZE,
    PAUSE,
    SWITCHOVER,
    SWITCHOVER_BACK,
    RELOAD,
    DRAIN,
    UNDRAIN,
    SERVER_RESTART;

    /** Returns the action that must follow to undo this one, or null if none is needed. */
    @Nullable Action reversal() {
      return switch (this) {
        case COLD_START, POWER_CUT, KILL, STOP -> RETURN;
        case SWITCHOVER -> SWITCHOVER_BACK;
        case DRAIN -> UNDRAIN;
        case RETURN, FREEZE, PAUSE, SWITCHOVER_BACK, RELOAD, UNDRAIN, SERVER_RESTART -> null;
      };
    }

    boolean isReversal() {
      return this == RETURN || this == SWITCHOVER_BACK || this == UNDRAIN;
    }
  }

  /**
   * An event.
   *
   * @param number counted from 1 through all series of a seed
   * @param subject the first or the second director or server; the first director is the master
   * @param loss whether packets are lost between the clients and the router meanwhile
   */
  record Step(int number, Action action, int subject, boolean loss) {
    /** The event without its number, such as {@code power cut of lb1, with loss}. */
    String title() {
      String object =
          switch (action) {
            case DRAIN, UNDRAIN -> " of " + ClusterFile.serverName(subject);
            case SERVER_RESTART -> " (" + ClusterFile.serverName(subject) + ")";
            case SWITCHOVER, SWITCHOVER_BACK, RELOAD -> "";
            case COLD_START, POWER_CUT, KILL, STOP, RETURN, FREEZE, PAUSE -> " of lb" + subject;
          };
      String name = action.name().toLowerCase(Locale.ROOT).replace('_', ' ');
      return name + object + (loss ? ", with loss" : "");
    }
  }

  /** The selected services, which keep their numbers and addresses. */
  List<Service> services(Selection selection) {
    List<Features> combinations =
        Features.coveringAllPairs(seed, directors).stream()
            .filter(features -> alone == null || features.kind() == alone)
            .toList();
    return Service.of(combinations).stream()
        .filter(service -> service.features().values().stream().allMatch(selection::includes))
        .toList();
  }

  /** This series with only the selected events and their reversals. */
  Series select(Selection selection) {
    List<Step> selected = new ArrayList<>();
    boolean included = false;
    for (Step step : steps) {
      included = step.action().isReversal() ? included : selection.includes(step.action());
      if (included) {
        selected.add(step);
      }
    }
    return new Series(seed, directors, alone, selected);
  }

  /**
   * Returns the series that overlap a range of events, cut to that range. An event and its reversal
   * are never separated, so the result can begin one event earlier and end one event later.
   */
  static List<Series> of(EventRange piece) {
    var random = new Random(piece.seed());
    List<Series> pieces = new ArrayList<>();
    int last = piece.first() + piece.count() - 1;
    for (int index = 0, next = 1; next <= last; index++) {
      Series whole = draw(random, index, next);
      next += whole.steps.size();
      List<Step> steps =
          whole.steps.stream().filter(step -> isWithin(step, piece.first(), last)).toList();
      if (!steps.isEmpty()) {
        pieces.add(new Series(whole.seed, whole.directors, whole.alone, steps));
      }
    }
    return pieces;
  }

  private static boolean isWithin(Step step, int first, int last) {
    int from = step.action().isReversal() ? step.number() - 1 : step.number();
    int to = step.action().reversal() == null ? step.number() : step.number() + 1;
    return to >= first && from <= last;
  }

  private static Series draw(Random random, int index, int firstNumber) {
    ServiceKind[] kinds = ServiceKind.values();
    ServiceKind alone = index % 2 == 0 ? null : kinds[index / 2 % kinds.length];
    Family directors = index / 2 % 2 == 0 ? Family.IPV4 : Family.IPV6;
    List<Step> disturbances = disturbances(random);
    if (alone != null) {
      disturbances.subList(DISTURBANCES_WHEN_ALONE, disturbances.size()).clear();
    }
    disturbances.addFirst(new Step(0, Action.COLD_START, 1, false));
    List<Step> steps = new ArrayList<>();
    for (Step step : disturbances) {
      steps.add(new Step(firstNumber + steps.size(), step.action(), step.subject(), step.loss()));
      Action reversal = step.action().reversal();
      if (reversal != null) {
        int subject = step.action() == Action.COLD_START ? 2 : step.subject();
        steps.add(new Step(firstNumber + steps.size(), reversal, subject, hasLoss(random)));
      }
    }
    return new Series(random.nextLong(), directors, alone, steps);
  }

  /** Each kind of event once, in a random order and still without numbers. */
  private static List<Step> disturbances(Random random) {
    List<Step> steps = new ArrayList<>();
    List<Action> failures = List.of(Action.POWER_CUT, Action.KILL, Action.STOP, Action.PAUSE);
    failures.forEach(action -> steps.add(new Step(0, action, 1, hasLoss(random))));
    steps.add(new Step(0, failures.get(random.nextInt(failures.size())), 2, hasLoss(random)));
    steps.add(new Step(0, Action.FREEZE, 1, hasLoss(random)));
    steps.add(new Step(0, Action.FREEZE, 2, hasLoss(random)));
    steps.add(new Step(0, Action.SWITCHOVER, 1, hasLoss(random)));
    steps.add(new Step(0, Action.RELOAD, 1, hasLoss(random)));
    steps.add(new Step(0, Action.SERVER_RESTART, 1 + random.nextInt(2), hasLoss(random)));
    steps.add(new Step(0, Action.DRAIN, 1 + random.nextInt(2), true));
    Collections.shuffle(steps, random);
    return steps;
  }

  private static boolean hasLoss(Random random) {
    return random.nextInt(3) == 0;
  }
}
