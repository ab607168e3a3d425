package dev.sluice.rollout;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.FailureReason;
import dev.sluice.api.status.TrafficReport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * The clients of one director, counted as the daemon counts them: a dropped SYN is repeated after
 * one and three seconds, and an unanswered attempt shows two seconds late.
 */
final class FakeClients {
  static final String BLIND_SPOT = "The director cannot see handshakes or dropped attempts";

  private static final int SECONDS = 1000;

  private final Map<String, ClientCounts[]> counts = new LinkedHashMap<>();
  private final Random random;
  private int second;

  /**
   * What happens to the attempts of some clients.
   *
   * @param passing the share that is served, or only forwarded if {@code blind}
   * @param reason why the others fail; null: they never reach the service
   */
  record Outcome(double passing, FailureReason reason, boolean blind) {
    static final Outcome SERVED = new Outcome(1, null, false);
    static final Outcome FORWARDED = new Outcome(1, null, true);
    static final Outcome UNSEEN = new Outcome(0, null, false);

    static Outcome failing(FailureReason reason) {
      return new Outcome(0, reason, false);
    }

    static Outcome partly(double passing, FailureReason reason) {
      return new Outcome(passing, reason, false);
    }
  }

  /** The mean number of clients in a second. */
  interface Rate {
    /** {@code onTrial} counts the seconds since their director got the new file; 0: it has not. */
    double at(long second, int onTrial);
  }

  /** Clients of one service that share a fate. */
  record Group(String service, Rate rate, Outcome before, Outcome after) {}

  /**
   * A fixed number of workers that each wait for one connection before they open the next, as with
   * {@code ab -c 4}. Once their attempts fail, they only repeat their SYNs, at growing intervals.
   *
   * @param failingFrom the second of the trial in which the workers begin to fail
   */
  record Workers(int count, int failingFrom) implements Rate {
    @Override
    public double at(long second, int onTrial) {
      return 125 * count;
    }
  }

  FakeClients(long seed) {
    random = new Random(seed);
  }

  /** Counts the attempts of one group in the current second. */
  void arrive(Group group, long now, int onTrial) {
    double rate = group.rate().at(now, onTrial);
    if (!(group.rate() instanceof Workers workers)) {
      arrive(group.service(), rate, onTrial > 0 ? group.after() : group.before());
    } else if (onTrial < workers.failingFrom()) {
      arrive(group.service(), rate, group.before());
    } else {
      stall(group.service(), workers, group.after(), onTrial - workers.failingFrom());
    }
  }

  private void stall(String service, Workers workers, Outcome fate, int seconds) {
    add(
        service,
        0,
        new ClientCounts(Math.round(workers.at(0, 0) * fate.passing()), 0, 0, 0, 0, 0, 0, 0));
    // A SYN that was forwarded has an entry, so its repetitions are not counted.
    boolean forwarded = fate.reason() == FailureReason.UNANSWERED;
    if (fate.passing() > 0 || (forwarded ? seconds == 0 : Integer.bitCount(seconds + 1) == 1)) {
      add(service, 0, failures(fate.reason(), workers.count()));
    }
  }

  private void arrive(String service, double rate, Outcome fate) {
    long passing = poisson(rate * fate.passing());
    add(
        service,
        0,
        new ClientCounts(fate.blind() ? 0 : passing, fate.blind() ? passing : 0, 0, 0, 0, 0, 0, 0));
    if (fate.reason() != null) {
      ClientCounts failed = failures(fate.reason(), poisson(rate * (1 - fate.passing())));
      switch (fate.reason()) {
        case REFUSED -> add(service, 0, failed);
        case UNANSWERED -> add(service, 2, failed);
        case DENIED, LIMIT, NO_SERVER, OTHER -> repeat(service, failed);
      }
    }
  }

  private static ClientCounts failures(FailureReason reason, long n) {
    return switch (reason) {
      case DENIED -> new ClientCounts(0, 0, n, 0, 0, 0, 0, 0);
      case LIMIT -> new ClientCounts(0, 0, 0, n, 0, 0, 0, 0);
      case NO_SERVER -> new ClientCounts(0, 0, 0, 0, n, 0, 0, 0);
      case REFUSED -> new ClientCounts(0, 0, 0, 0, 0, n, 0, 0);
      case UNANSWERED -> new ClientCounts(0, 0, 0, 0, 0, 0, n, 0);
      case OTHER -> new ClientCounts(0, 0, 0, 0, 0, 0, 0, n);
    };
  }

  private void repeat(String service, ClientCounts dropped) {
    List.of(0, 1, 3).forEach(delay -> add(service, delay, dropped));
  }

  private void add(String service, int delay, ClientCounts more) {
    ClientCounts[] all = counts.computeIfAbsent(service, _ -> new ClientCounts[SECONDS]);
    all[second + delay] = all[second + delay] == null ? more : more.plus(all[second + delay]);
  }

  private long poisson(double mean) {
    if (mean > 50) {
      return Math.round(mean + Math.sqrt(mean) * random.nextGaussian());
    }
    long count = 0;
    for (double sum = random.nextExponential(); sum < mean; sum += random.nextExponential()) {
      count++;
    }
    return count;
  }

  void endSecond() {
    second++;
  }

  TrafficReport report(int seconds) {
    List<TrafficReport.Service> services = new ArrayList<>();
    counts.forEach((service, all) -> {
      List<ClientCounts> history = new ArrayList<>();
      for (int i = Math.max(0, second - seconds); i < second; i++) {
        history.add(all[i] == null ? ClientCounts.NONE : all[i]);
      }
      if (history.stream().anyMatch(each -> each.attempts() > 0)) {
        boolean blind = history.stream().anyMatch(each -> each.unverified() > 0);
        services.add(new TrafficReport.Service(service, null, blind ? BLIND_SPOT : null, history));
      }
    });
    return new TrafficReport(second, services);
  }
}
