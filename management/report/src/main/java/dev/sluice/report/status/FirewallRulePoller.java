package dev.sluice.report.status;

import dev.sluice.api.problem.Problem;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.diagnose.firewall.FirewallRuleReader;
import dev.sluice.director.DirectorView;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.lvs.DataPlane.FirewallNat;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.report.source.CoreExecutor;
import dev.sluice.report.source.ServiceStateSources;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Caches the host's firewall rules, so that {@code sluice status} can report the rules that
 * services bypass, and the data plane can learn whether the firewall does NAT. Other programs
 * change the rules without notice, so the rules are polled once a minute.
 *
 * <p>The daemon calls {@link #tick} and {@link #problems} on the core thread. Each poll runs on a
 * thread of its own.
 */
public final class FirewallRulePoller {
  private static final long MINUTE_NANOS = 60_000_000_000L;

  private volatile List<FirewallRule> rules = List.of();
  private volatile FirewallNat translation = FirewallNat.NONE;
  private long lastPollNanos = System.nanoTime() - MINUTE_NANOS;

  private @Nullable Found found;

  private record Found(
      List<FirewallRule> rules, ServicePlan plan, ServiceTable table, List<Problem> problems) {}

  public FirewallRulePoller() {}

  /**
   * Starts a poll if a minute has passed since the last one, and returns at once. Only one thread
   * may call it.
   */
  public void tick() {
    long now = System.nanoTime();
    if (now - lastPollNanos >= MINUTE_NANOS) {
      lastPollNanos = now;
      var _ = Thread.ofPlatform().name("sluice-firewall").daemon().start(this::readRules);
    }
  }

  private void readRules() {
    List<FirewallRule> found = FirewallRuleReader.read();
    translation =
        new FirewallNat(
            found.stream().anyMatch(FirewallRule::changesSource),
            found.stream().anyMatch(FirewallRule::changesDestination));
    rules = found;
  }

  /** Makes the next {@link #tick} poll the rules. */
  public void pollSoon() {
    lastPollNanos = System.nanoTime() - MINUTE_NANOS;
  }

  /** Returns which kinds of NAT the firewall did at the last poll. Any thread may call it. */
  public FirewallNat translation() {
    return translation;
  }

  /**
   * Returns the problems for rules that the services bypass. Call it on the core thread. The list
   * is computed lazily, and must be read on another thread.
   */
  @SuppressWarnings("ReferenceEquality") // unchanged rules, plans and tables are the same objects
  public List<Problem> problems(ServiceStateSources services, CoreExecutor core) {
    List<FirewallRule> now = rules;
    if (now.isEmpty() || services.behindFirewall()) {
      found = null;
      return List.of();
    }
    DirectorView view = services.view();
    if (found == null
        || found.rules != now
        || found.plan != view.plan()
        || found.table != view.activeTable()) {
      var readings = new ServiceSnapshotPager(services, core);
      found =
          new Found(
              now,
              view.plan(),
              view.activeTable(),
              new LazyList<>(() -> FirewallProblems.of(now, readings.ports())));
    }
    return found.problems;
  }
}
