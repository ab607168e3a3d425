package dev.sluice.director.change;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.override.OverrideText;
import dev.sluice.director.override.Overrides;
import dev.sluice.director.plan.TableResult;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What other overrides do to the services that they are about.
 *
 * @param services a sentence part for each change of them
 * @param blocks the same for the blocks of clients
 */
record Difference(
    Map<VirtualServer.Key, VirtualServer> before,
    Map<VirtualServer.Key, VirtualServer> after,
    List<String> services,
    List<String> blocks) {
  static Difference of(
      Overrides old, Overrides next, Map<VirtualServer.Key, VirtualServer> file, Instant now) {
    Map<VirtualServer.Key, VirtualServer> touched = old.touched(file, next);
    Map<VirtualServer.Key, VirtualServer> before = old.over(touched, now);
    Map<VirtualServer.Key, VirtualServer> after = next.over(touched, now);
    var words = new ArrayList<>(OverrideText.differences(before, after));
    words.addAll(OverrideText.deadlines(old, next, file));
    return new Difference(before, after, words, old.blocks().differences(next.blocks()));
  }

  List<String> words() {
    return Stream.concat(services.stream(), blocks.stream()).toList();
  }

  /** Why the plane has not taken it; empty: it has, or nothing differs. */
  List<String> refusals(TableResult result) {
    var reasons = new ArrayList<>(result.shortage().lines());
    reasons.addAll(result.unsupported());
    if (!result.refusal().isEmpty()) {
      reasons.add(result.refusal());
    }
    return reasons.isEmpty() || (before.equals(after) && blocks.isEmpty()) ? List.of() : reasons;
  }
}
