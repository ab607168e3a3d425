package dev.sluice.director.change;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.override.OverrideText;
import dev.sluice.director.override.Overrides;
import dev.sluice.director.plan.TableResult;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * What other overrides do to the services that they are about.
 *
 * @param words a sentence part for each change
 * @param blocks whether other clients are blocked
 */
record Difference(
    Map<VirtualServer.Key, VirtualServer> before,
    Map<VirtualServer.Key, VirtualServer> after,
    List<String> words,
    boolean blocks) {
  static Difference of(
      Overrides old, Overrides next, Map<VirtualServer.Key, VirtualServer> file, Instant now) {
    Map<VirtualServer.Key, VirtualServer> touched = old.touched(file, next);
    Map<VirtualServer.Key, VirtualServer> before = old.over(touched, now);
    Map<VirtualServer.Key, VirtualServer> after = next.over(touched, now);
    var words = new ArrayList<>(OverrideText.differences(before, after));
    words.addAll(OverrideText.deadlines(old, next, file));
    List<String> blocks = old.blocks().differences(next.blocks());
    words.addAll(blocks);
    return new Difference(before, after, words, !blocks.isEmpty());
  }

  /** Why the plane has not taken it; empty: it has, or nothing differs. */
  List<String> refusals(TableResult result) {
    var reasons = new ArrayList<>(result.shortage().lines());
    reasons.addAll(result.unsupported());
    if (!result.refusal().isEmpty()) {
      reasons.add(result.refusal());
    }
    return reasons.isEmpty() || (before.equals(after) && !blocks) ? List.of() : reasons;
  }
}
