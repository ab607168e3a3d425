package dev.sluice.daemon.forwarding;

import dev.sluice.api.problem.Problem;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.diagnose.firewall.AuditedService;
import dev.sluice.diagnose.firewall.Firewall;
import dev.sluice.diagnose.firewall.FirewallAudit;
import dev.sluice.diagnose.firewall.SetCache;
import dev.sluice.diagnose.host.LiveHostNetworkState;
import dev.sluice.director.DirectorView;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.thread.BackgroundPoll;
import dev.sluice.lvs.DataPlane.FirewallNat;
import dev.sluice.lvs.ServiceTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads the host's firewall, so that {@code sluice status} can report the rules that services
 * bypass, and the data plane can learn whether the firewall does NAT. Other programs change the
 * rules without notice, so the rules are polled once a minute, each time on a new thread.
 */
public final class FirewallRulePoller {
  private static final long MINUTE_NANOS = 60_000_000_000L;

  private final BackgroundPoll poll = BackgroundPoll.onNewThreads("sluice-firewall", MINUTE_NANOS);
  private volatile List<Problem> problems = List.of();
  private volatile @Nullable FirewallNat translation;
  private volatile @Nullable Configuration audited;
  private volatile SetCache sets = new SetCache(System::nanoTime);

  public FirewallRulePoller() {}

  /**
   * Starts a poll if a minute has passed since the last one, and returns at once. Call it on the
   * core thread.
   *
   * @param behindFirewall whether the data plane obeys the firewall, so that nothing is bypassed
   */
  public void tick(Configuration configuration, DirectorView view, boolean behindFirewall) {
    long now = System.nanoTime();
    if (!behindFirewall && poll.isDue(now)) {
      ServicePlan plan = view.plan();
      List<ServiceTable.Service> byHand = List.copyOf(view.manualServices());
      poll.startIfDue(now, () -> poll(configuration, plan, byHand));
    }
  }

  private void poll(
      Configuration configuration, ServicePlan plan, List<ServiceTable.Service> byHand) {
    Firewall firewall = Firewall.read(sets);
    translation = firewall.translation();
    if (firewall.isEmpty()) {
      problems = List.of();
      return;
    }
    var services = new ArrayList<>(AuditedService.of(plan));
    byHand.forEach(s -> services.add(AuditedService.byHand(s.key(), s.reals())));
    try (var host = new LiveHostNetworkState()) {
      var audit = new FirewallAudit(firewall, configuration, plan.rules(), host, services);
      boolean chosen = configuration.global().lvs().lvsPlane() == PlaneWish.XDP;
      // A listing that fails once must not end a warning.
      if (firewall.unreadable() == null || !configuration.equals(audited) || problems.isEmpty()) {
        problems = FirewallProblems.of(audit.bypasses(), chosen);
      }
      audited = configuration;
    } catch (SyscallException _) {
      // The interfaces could not be listed, so the last result stays until the next poll.
    }
  }

  /** Makes the next {@link #tick} poll the rules, and read even their large sets again. */
  public void pollSoon() {
    sets = new SetCache(System::nanoTime);
    poll.dueAt(System.nanoTime());
  }

  /** Returns which kinds of NAT the firewall did at the last poll, if there was one. */
  public Optional<FirewallNat> translation() {
    return Optional.ofNullable(translation);
  }

  /** Returns the problems that the last poll found. Any thread may call it. */
  public List<Problem> problems() {
    return problems;
  }
}
