package dev.sluice.linux.testing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.testing.SyscallFaults.Fault;
import dev.sluice.linux.testing.SyscallFaults.Site;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a driver's life cycle once for each place at which it makes a system call, and lets that
 * call fail. Each run must reach the states of the undisturbed run, and leak no descriptor
 * (docs/development/kernel.md#failing-system-calls).
 */
public final class SyscallSweep {
  /** What is missing must be back this long after the end of a fault. */
  private static final long REPAIR_TIMEOUT_NANOS = 10_000_000_000L;

  private static final long POLL_NANOS = 50_000_000L;

  /** The undisturbed state is the one that has not changed for this long. */
  private static final long STABLE_NANOS = 400_000_000L;

  /** The first and the second call from a site fail. Later calls only repeat a loop. */
  private static final int CALLS_PER_SITE = 2;

  /** A call that depends on timing may be missing from a run, which is then repeated. */
  private static final int ATTEMPTS = 2;

  private final Consumer<Run> lifeCycle;
  private final int parallelRuns;

  /** Holds the first parallel runs before their stop, so that all have their resources at once. */
  private volatile CountDownLatch warmUp = new CountDownLatch(0);

  private final Map<String, String> undisturbed = new ConcurrentHashMap<>();

  /** Creates a sweep. Each run of the life cycle has its own thread and its own namespaces. */
  public SyscallSweep(int parallelRuns, Consumer<Run> lifeCycle) {
    this.parallelRuns = parallelRuns;
    this.lifeCycle = lifeCycle;
  }

  /** Tries every fault. {@code SLUICE_SWEEP} selects those whose description matches a pattern. */
  public void all() {
    String pattern = ".*(" + System.getenv().getOrDefault("SLUICE_SWEEP", "") + ").*";
    run(faults().stream().filter(fault -> fault.toString().matches(pattern)).toList());
  }

  /** Tries about this many faults, spread evenly over the steps and their call sites. */
  public void slice(int count) {
    List<Fault> faults = faults();
    int stride =
        faults.size() / count | 1; // An odd stride alternates between short and lasting faults.
    run(
        IntStream.range(0, faults.size())
            .filter(i -> i % stride == 0)
            .mapToObj(faults::get)
            .toList());
  }

  private List<Fault> faults() {
    // The first run learns the states, and does what happens only once in a JVM.
    execute(new SyscallFaults(null), true);
    if (parallelRuns > 1) {
      // Parallel runs may each need resources that outlast them, and that would look like a leak.
      warmUp = new CountDownLatch(parallelRuns);
      try (var runners = Executors.newFixedThreadPool(parallelRuns)) {
        for (int i = 0; i < parallelRuns; i++) {
          runners.execute(() -> execute(new SyscallFaults(null), true));
        }
      }
    }
    SyscallFaults recorded = new SyscallFaults(null);
    execute(recorded, false);
    assertThat(recorded.unknownFunctions).as("calls that SyscallFaults does not know").isEmpty();
    List<Fault> faults = new ArrayList<>();
    for (Site site :
        recorded.calls.keySet().stream().sorted(Comparator.comparing(Site::toString)).toList()) {
      for (int n = 1; n <= Math.min(CALLS_PER_SITE, recorded.calls.get(site)); n++) {
        faults.add(new Fault(site, n, false));
        faults.add(new Fault(site, n, true));
      }
    }
    System.out.printf("sweep: %d call sites, %d faults%n", recorded.calls.size(), faults.size());
    return faults;
  }

  private void run(List<Fault> faults) {
    Queue<String> failures = new ConcurrentLinkedQueue<>();
    Queue<Fault> unreached = new ConcurrentLinkedQueue<>();
    try (var runners = Executors.newFixedThreadPool(parallelRuns)) {
      for (Fault fault : faults) {
        runners.execute(() -> {
          try {
            if (!inject(fault)) {
              unreached.add(fault);
              System.out.println("sweep: not reached: " + fault);
            }
          } catch (RuntimeException | AssertionError e) {
            failures.add(fault + ": " + e);
            System.out.println("sweep: failed: " + fault + ": " + e);
          }
        });
      }
    }
    System.out.printf(
        "sweep: %d faults tried, %d not reached, %d failed%n",
        faults.size(), unreached.size(), failures.size());
    assertThat(failures).isEmpty();
    assertThat(unreached.size())
        .as("faults whose call was not reached")
        .isLessThan(faults.size() / 2);
  }

  private boolean inject(Fault fault) {
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      SyscallFaults faults = new SyscallFaults(fault);
      execute(faults, false);
      if (faults.hasTriggered()) {
        return true;
      }
    }
    return false;
  }

  private void execute(SyscallFaults faults, boolean learning) {
    try (TestNet net = new TestNet()) {
      String host = net.namespace("a");
      String peer = net.namespace("b");
      KernelState.connect(host, peer);
      TestNet.in(
          host,
          () -> {
            Run run = new Run(faults, learning, host, peer);
            lifeCycle.accept(run);
            run.await(() ->
                learning || faults.descriptors.isEmpty()
                    ? null
                    : "leaked " + faults.descriptors.values());
            return run;
          });
    }
  }

  /** One run of the life cycle. Its thread is in the namespace {@link #host}. */
  public final class Run {
    /** The namespace of the driver, with 10.77.0.1 and fd77::1 on eth0. */
    public final String host;

    /** The namespace at the other end of eth0, with 10.77.0.2 and fd77::2. */
    public final String peer;

    private final SyscallFaults faults;
    private final boolean learning;
    private @Nullable Runnable tick;

    private Run(SyscallFaults faults, boolean learning, String host, String peer) {
      this.faults = faults;
      this.learning = learning;
      this.host = host;
      this.peer = peer;
    }

    /** Returns whether this run only prepares the others, and may keep resources for them. */
    public boolean isLearning() {
      return learning;
    }

    /** Begins a step of the life cycle. No fault begins in a step without a name. */
    public void step(@Nullable String name) {
      faults.step = name;
      if ("stop".equals(name)) {
        warmUp.countDown();
        TestNet.await("the other first runs", () -> warmUp.getCount() == 0, () -> warmUp);
      }
    }

    /** Sets the task that the daemon would run once a second, and that each wait now runs. */
    public void everySecond(@Nullable Runnable task) {
      tick = task;
    }

    /** Runs an action that must not throw, even if its system calls fail. */
    public void perform(Runnable action) {
      faults.apply(action);
    }

    /**
     * Runs an action that may fail with a message that names the error. Returns whether it
     * succeeded.
     */
    public boolean attempt(Runnable action) {
      try {
        faults.apply(action);
        return true;
      } catch (RuntimeException e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
          if (faults.hasTriggered()
              && SyscallFaults.namesError(String.valueOf(cause.getMessage()))) {
            return false;
          }
        }
        throw e;
      }
    }

    /** Runs an action, and again after the fault if it fails, as systemd or an operator would. */
    public void attemptTwice(Runnable action) {
      if (!attempt(action)) {
        await(() -> null);
        perform(action);
      }
    }

    /**
     * Waits until the fault is over, and the state is that of the undisturbed run.
     *
     * @param name identifies the state; expectations with the same name must find the same state
     * @param ready whether the driver has done what the step asks for
     */
    public void expect(String name, BooleanSupplier ready, Supplier<String> state) {
      if (learning && !undisturbed.containsKey(name)) {
        TestNet.await(name, ready, state);
        undisturbed.put(name, stable(state));
      }
      await(() -> {
        if (!ready.getAsBoolean()) {
          return "not ready: " + name;
        }
        String difference = KernelState.difference(undisturbed.get(name), state.get());
        return difference.isEmpty() ? null : name + ": " + difference;
      });
    }

    private String stable(Supplier<String> state) {
      String last = null;
      for (String now = state.get(); !now.equals(last); now = state.get()) {
        last = now;
        runTick();
        LockSupport.parkNanos(STABLE_NANOS);
      }
      return last;
    }

    private void await(Supplier<@Nullable String> complaint) {
      long deadline = System.nanoTime() + REPAIR_TIMEOUT_NANOS;
      for (int polls = 1; ; polls++) {
        runTick();
        if (faults.isFailing()) {
          deadline = System.nanoTime() + REPAIR_TIMEOUT_NANOS;
          polls = 1;
        } else {
          String text = complaint.get();
          if (text == null && !faults.isFailing()) {
            return;
          }
          if (text != null && System.nanoTime() - deadline > 0) {
            throw new AssertionError(text);
          }
        }
        LockSupport.parkNanos(POLL_NANOS * Math.min(polls, 8));
      }
    }

    private void runTick() {
      if (tick != null) {
        boolean failing = faults.isFailing();
        attempt(tick);
        if (failing) {
          faults.onTick();
        }
      }
    }
  }
}
