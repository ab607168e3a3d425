package dev.sluice.config.read.service;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.linux.Addresses;
import java.util.Set;

/**
 * Reports services in which the weight percentages that real servers report have no effect, because
 * the scheduler ignores weights or the configured weight is 1. The diagnostic is only an info,
 * because the file is still correct if its agents only drain their servers. See
 * docs/how-to/health-checks.md#agents-servers-that-report-their-weight.
 */
final class AgentWeightLint {
  private static final String CODE = "agent-without-effect";

  /**
   * The schedulers that ignore weights. Unlike the corresponding list for {@code slow_start}, this
   * set omits fo, lblc and lblcr, because weights do affect their choice.
   */
  private static final Set<String> IGNORES_WEIGHTS = Set.of("rr", "lc", "dh");

  private AgentWeightLint() {}

  static void check(
      VirtualServerBuilder b, VirtualServer service, DiagnosticCollector diagnostics) {
    String scheduler = service.scheduling().scheduler();
    if (IGNORES_WEIGHTS.contains(scheduler)
        && service.serversAndTemplates().stream().anyMatch(AgentWeightLint::reportsWeight)) {
      diagnostics.info(
          b.at,
          CODE,
          "the servers of virtual_server %s can report their weight, but lb_algo %s ignores weights"
              .formatted(b.label(), scheduler),
          "a reported percentage or weight above 0 has no effect",
          "use a scheduler that follows weights, such as 'lb_algo wrr' or 'lb_algo wlc'");
    }
    // Servers from DNS or a file are left out, because their source can supply the weight.
    service.realServers().stream()
        .filter(real -> real.weight() == 1 && reportsWeight(real))
        .filter(real -> real.checkers().stream().noneMatch(AgentWeightLint::setsWeight))
        .findFirst()
        .ifPresent(real ->
            diagnostics.info(
                b.at,
                CODE,
                "real_server %s of virtual_server %s can report a percentage of its weight, but its weight is 1"
                    .formatted(Addresses.text(real.address()), b.label()),
                "every percentage from 1% to 199% results in weight 1",
                "if the servers report percentages, write 'weight 100' in each real_server"));
  }

  private static boolean reportsWeight(RealServer real) {
    return real.checkers().stream().anyMatch(checker -> checker.reporter() != null);
  }

  private static boolean setsWeight(Checker checker) {
    return checker instanceof Checker.FileValue
        || (checker instanceof Checker.Misc misc && misc.dynamic());
  }
}
