package dev.sluice.lab;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** Random faults that a seed stands for: the same seed is the same plan. */
final class FaultPlan {
  private static final int MAX_CONCURRENT_FAULTS = 5;
  private static final int MAX_PAUSE_MILLIS = 1500;
  private static final int SHORTEST_MILLIS = 100;
  private static final int MAX_DURATION_MILLIS = 6000;

  private FaultPlan() {}

  /**
   * The settings of both directors.
   *
   * @param master who has the higher priority: 0 or 1
   * @param moreAddresses whether there is a second virtual address
   * @param spare whether the services have a third server, which gets no connections
   * @param weight of the first server
   */
  record Settings(int master, boolean moreAddresses, boolean spare, int weight) {
    static final Settings FIRST = new Settings(0, false, true, 1);

    private static Settings random(Random random) {
      return new Settings(
          random.nextInt(2), random.nextBoolean(), random.nextBoolean(), 1 + random.nextInt(5));
    }
  }

  /**
   * Faults that overlap, or a single one; then all is calm.
   *
   * @param settings that hold at its end
   */
  record Round(Settings settings, List<Fault> faults) {
    /** Whether connections that were open at its begin must be open at its end. */
    boolean sparesConnections() {
      return faults.size() == 1 && faults.getFirst().sparesConnections();
    }

    @Override
    public String toString() {
      return faults + ", then " + settings;
    }

    /** Begins and ends of its faults in the order of time. */
    List<Step> steps() {
      return faults.stream()
          .flatMap(fault ->
              Stream.of(
                  new Step(fault.beginsMillis(), fault, true),
                  new Step(fault.beginsMillis() + fault.lastsMillis(), fault, false)))
          .sorted(Comparator.comparingInt(Step::atMillis))
          .toList();
    }
  }

  /**
   * One end of a fault.
   *
   * @param atMillis after the begin of the round
   */
  record Step(int atMillis, Fault fault, boolean begins) {}

  /** The first rounds of that seed; more of them begin with the same. */
  static List<Round> rounds(long seed, int count) {
    var random = new Random(seed);
    List<Round> rounds = new ArrayList<>();
    Settings settings = Settings.FIRST;
    for (int i = 0; i < count; i++) {
      List<Fault> faults = faults(random);
      Settings next = Settings.random(random);
      if (faults.stream().anyMatch(fault -> fault.kind() == Fault.Kind.RELOAD)) {
        settings = next;
      }
      rounds.add(new Round(settings, faults));
    }
    return List.copyOf(rounds);
  }

  private static List<Fault> faults(Random random) {
    int count = random.nextInt(3) == 0 ? 1 : 2 + random.nextInt(MAX_CONCURRENT_FAULTS - 1);
    List<Fault> faults = new ArrayList<>();
    int begins = 0;
    for (int i = 0; i < count; i++) {
      Fault.Kind[] kinds = Fault.Kind.values();
      var fault =
          new Fault(
              kinds[random.nextInt(kinds.length)],
              random.nextInt(2),
              begins,
              random.nextInt(SHORTEST_MILLIS, MAX_DURATION_MILLIS));
      if (faults.stream().noneMatch(fault::disturbs)) {
        faults.add(fault);
        begins += random.nextInt(MAX_PAUSE_MILLIS);
      }
    }
    return List.copyOf(faults);
  }
}
