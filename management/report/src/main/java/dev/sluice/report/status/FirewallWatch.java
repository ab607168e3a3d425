package dev.sluice.report.status;

import dev.sluice.api.problem.Problem;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.diagnose.firewall.FirewallRules;
import dev.sluice.director.DirectorView;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.lvs.Plane.Translation;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.report.source.CoreTurns;
import dev.sluice.report.source.ServiceFacts;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the firewall's rules at hand for {@code status}: looked at once a minute, as others change
 * them without telling us, by a thread that does nothing else.
 */
public final class FirewallWatch {
  private static final long MINUTE_NANOS = 60_000_000_000L;

  private volatile List<FirewallRule> rules = List.of();
  private volatile Translation translation = Translation.NONE;
  private long lookedAt = System.nanoTime() - MINUTE_NANOS;

  private @Nullable Found found;

  private record Found(
      List<FirewallRule> rules, ServicePlan plan, ServiceTable table, List<Problem> problems) {}

  /** Creates one in its initial state. */
  public FirewallWatch() {}

  /** Looks again when a minute has passed; returns at once. One thread calls it. */
  public void tick() {
    long now = System.nanoTime();
    if (now - lookedAt >= MINUTE_NANOS) {
      lookedAt = now;
      var _ = Thread.ofPlatform().name("sluice-firewall").daemon().start(this::look);
    }
  }

  private void look() {
    List<FirewallRule> found = FirewallRules.read();
    translation =
        new Translation(
            found.stream().anyMatch(FirewallRule::changesSource),
            found.stream().anyMatch(FirewallRule::changesDestination));
    rules = found;
  }

  /** Has the next {@link #tick} look. */
  public void lookSoon() {
    lookedAt = System.nanoTime() - MINUTE_NANOS;
  }

  /** The address translation that the rules do, as last seen; any thread. */
  public Translation translation() {
    return translation;
  }

  /** The rules that miss the services; asked on the core thread, and read on any other. */
  @SuppressWarnings("ReferenceEquality") // what is unchanged is the same object
  public List<Problem> problems(ServiceFacts services, CoreTurns core) {
    List<FirewallRule> now = rules;
    if (now.isEmpty() || services.behindFirewall()) {
      found = null;
      return List.of();
    }
    DirectorView view = services.view();
    if (found == null
        || found.rules != now
        || found.plan != view.plan()
        || found.table != view.inForce()) {
      var readings = new ServiceSnapshots(services, core);
      found =
          new Found(
              now,
              view.plan(),
              view.inForce(),
              new LazyList<>(() -> FirewallProblems.of(now, readings.ports())));
    }
    return found.problems;
  }
}
