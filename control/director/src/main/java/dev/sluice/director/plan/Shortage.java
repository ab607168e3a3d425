package dev.sluice.director.plan;

import dev.sluice.lvs.Plane.LeftOut;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Services and servers that a full plane has no room for.
 *
 * @param reasons by the service's name, or the service's and the server's
 * @param labels the same keys, with the configured names
 * @param growing they only wait for a larger plane
 */
public record Shortage(Map<String, String> reasons, Map<String, String> labels, boolean growing) {
  /** The plane has room for everything. */
  public static final Shortage NONE = new Shortage(Map.of(), Map.of(), false);

  /** Limit of entries that are named one by one. */
  private static final int NAMED = 20;

  public static Shortage of(List<LeftOut> leftOut, NameLookup names) {
    Map<String, String> labels = new HashMap<>();
    Map<String, String> reasons = new LinkedHashMap<>();
    for (LeftOut l : leftOut) {
      if (l.reals().isEmpty()) {
        reasons.put(l.service().toString(), l.reason());
        labels.put(l.service().toString(), names.label(l.service()));
      }
      for (RealKey real : l.reals()) {
        String id = l.service() + " -> " + real;
        reasons.put(id, l.reason());
        labels.put(id, names.label(l.service()) + " -> " + names.label(l.service(), real));
      }
    }
    return new Shortage(reasons, labels, leftOut.stream().anyMatch(LeftOut::growing));
  }

  /** The shortage without entries that had no room before either. */
  public Shortage since(Shortage before) {
    Map<String, String> news = new LinkedHashMap<>(reasons);
    news.keySet().removeAll(before.reasons.keySet());
    return new Shortage(news, labels, growing && !news.isEmpty());
  }

  /** A sentence for each reason. */
  public List<String> lines() {
    Map<String, List<String>> byReason = new LinkedHashMap<>();
    reasons.forEach((name, reason) ->
        byReason
            .computeIfAbsent(reason, _ -> new ArrayList<>())
            .add(labels.getOrDefault(name, name)));
    List<String> lines = new ArrayList<>();
    byReason.forEach((reason, names) -> {
      int more = names.size() - NAMED;
      lines.add(
          "no room for "
              + String.join(", ", more > 0 ? names.subList(0, NAMED) : names)
              + (more > 0 ? " and " + more + " more" : "")
              + ": "
              + reason);
    });
    return List.copyOf(lines);
  }
}
