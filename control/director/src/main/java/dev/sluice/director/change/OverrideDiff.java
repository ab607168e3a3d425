package dev.sluice.director.change;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.override.OverrideFormatter;
import dev.sluice.director.override.RuntimeOverrides;
import dev.sluice.director.plan.ServiceTableApplyResult;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The difference that replacing one set of runtime overrides with another makes to the services.
 * {@link RuntimeChangeManager} uses it for a command's response and for the event log.
 *
 * @param before the affected services under the old overrides
 * @param after the affected services under the new overrides
 * @param serviceChanges a short message for each change of a service or server
 * @param blockChanges a short message for each change of a client block
 */
record OverrideDiff(
    Map<VirtualServer.Key, VirtualServer> before,
    Map<VirtualServer.Key, VirtualServer> after,
    List<String> serviceChanges,
    List<String> blockChanges) {
  /** The number of services that are named for a drain in all services. */
  private static final int MAX_COMPACT_MESSAGES = 5;

  static OverrideDiff of(
      RuntimeOverrides old,
      RuntimeOverrides next,
      Map<VirtualServer.Key, VirtualServer> baseServices,
      Instant now) {
    Map<VirtualServer.Key, VirtualServer> touched = old.affectedServices(baseServices, next);
    Map<VirtualServer.Key, VirtualServer> before = old.applyTo(touched, now);
    Map<VirtualServer.Key, VirtualServer> after = next.applyTo(touched, now);
    var messages = new ArrayList<>(OverrideFormatter.describeDifferences(before, after));
    if (!old.compact().equals(next.compact()) && messages.size() > MAX_COMPACT_MESSAGES) {
      int omitted = messages.size() - MAX_COMPACT_MESSAGES;
      messages.subList(MAX_COMPACT_MESSAGES, messages.size()).clear();
      messages.add("and " + omitted + " more");
    }
    messages.addAll(OverrideFormatter.deadlineChanges(old, next, baseServices));
    return new OverrideDiff(before, after, messages, old.blocks().differences(next.blocks()));
  }

  List<String> messages() {
    return Stream.concat(serviceChanges.stream(), blockChanges.stream()).toList();
  }

  /**
   * Returns why the data plane has not accepted this change. The list is empty if it has accepted
   * the change, or if nothing differs.
   */
  List<String> rejectionReasons(ServiceTableApplyResult result) {
    var reasons = new ArrayList<>(result.shortage().lines());
    reasons.addAll(result.unsupported());
    if (!result.refusal().isEmpty()) {
      reasons.add(result.refusal());
    }
    return reasons.isEmpty() || (before.equals(after) && blockChanges.isEmpty())
        ? List.of()
        : reasons;
  }
}
