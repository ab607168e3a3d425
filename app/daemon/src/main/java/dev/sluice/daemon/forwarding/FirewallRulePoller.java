package dev.sluice.daemon.forwarding;

import dev.sluice.api.problem.Problem;
import dev.sluice.config.model.Configuration;
import dev.sluice.diagnose.firewall.AuditedService;
import dev.sluice.diagnose.firewall.Firewall;
import dev.sluice.diagnose.firewall.FirewallAudit;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.diagnose.host.LiveHostNetworkState;
import dev.sluice.director.DirectorView;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.thread.BackgroundPoll;
import dev.sluice.lvs.DataPlane.FirewallNat;
import dev.sluice.lvs.ServiceTable;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the host's firewall, so that {@code sluice status} can report the rules that services
 * bypass, and the data plane can learn whether the firewall does NAT. Other programs change the
 * rules without notice, so the rules are polled once a minute, each time on a new thread.
 */
public final class FirewallRulePoller {
  private static final long MINUTE_NANOS = 60_000_000_000L;

  private final BackgroundPoll poll = BackgroundPoll.onNewThreads("sluice-firewall", MINUTE_NANOS);
  private volatile List<Problem> problems = List.of();
  private volatile FirewallNat translation = FirewallNat.NONE;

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
    try {
      Firewall firewall = Firewall.read();
      if (firewall.isUnknown()) {
        return; // The last result stays until a poll succeeds.
      }
      List<FirewallRule> rules = firewall.rules();
      translation =
          new FirewallNat(
              rules.stream().anyMatch(FirewallRule::changesSource),
              rules.stream().anyMatch(FirewallRule::changesDestination));
      if (firewall.isEmpty()) {
        problems = List.of();
        return;
      }
      var services = new ArrayList<>(AuditedService.of(plan));
      byHand.forEach(s -> services.add(AuditedService.byHand(s.key(), s.reals())));
      try (var host = new LiveHostNetworkState()) {
        var audit = new FirewallAudit(firewall, configuration, plan.rules(), host);
        problems = FirewallProblems.of(audit.bypasses(services), rules, services);
      }
    } catch (SyscallException _) {
      // The interfaces could not be listed, so the last result stays until the next poll.
    }
  }

  /** Makes the next {@link #tick} poll the rules. */
  public void pollSoon() {
    poll.dueAt(System.nanoTime());
  }

  /** Returns which kinds of NAT the firewall did at the last poll. Any thread may call it. */
  public FirewallNat translation() {
    return translation;
  }

  /** Returns the problems that the last poll found. Any thread may call it. */
  public List<Problem> problems() {
    return problems;
  }
}
