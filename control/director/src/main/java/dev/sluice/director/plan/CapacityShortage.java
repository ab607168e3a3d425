package dev.sluice.director.plan;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Wording;
import dev.sluice.lvs.DataPlane.LeftOut;
import dev.sluice.lvs.DataPlane.LeftOut.Growth;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The services and real servers that the data plane has left out of its table because its capacity
 * is exhausted. It is part of a {@link ServiceTableApplyResult}, and is reported to the operator.
 * There may be hundreds of thousands, so only those that a message names are worded.
 *
 * @param reasons why each entry was left out
 * @param lines one message for each distinct reason, which lists the affected entries
 * @param growth whether a larger data plane is on its way
 */
public record CapacityShortage(Map<Entry, String> reasons, List<String> lines, Growth growth) {
  /** The value for a table that fits completely. */
  public static final CapacityShortage NONE =
      new CapacityShortage(Map.of(), List.of(), Growth.NONE);

  /** The maximum number of entries that a message names. The others are only counted. */
  private static final int MAX_NAMED_ENTRIES = 20;

  /** A server of a service, or the whole service if the server is null. */
  public record Entry(VirtualServer.Key service, @Nullable RealKey server) {
    private String label(ServiceNameLookup names) {
      return names.label(service) + (server == null ? "" : " -> " + names.label(service, server));
    }
  }

  public static CapacityShortage of(List<LeftOut> leftOut, ServiceNameLookup names) {
    Map<Entry, String> reasons = new LinkedHashMap<>();
    for (LeftOut entry : leftOut) {
      if (entry.reals().isEmpty()) {
        reasons.put(new Entry(entry.service(), null), entry.reason());
      }
      entry.reals().forEach(real -> reasons.put(new Entry(entry.service(), real), entry.reason()));
    }
    return leftOut.isEmpty() ? NONE : of(reasons, leftOut.getFirst().growth(), names);
  }

  private static CapacityShortage of(
      Map<Entry, String> reasons, Growth growth, ServiceNameLookup names) {
    Map<String, List<Entry>> byReason = new LinkedHashMap<>();
    reasons.forEach(
        (entry, reason) -> byReason.computeIfAbsent(reason, _ -> new ArrayList<>()).add(entry));
    List<String> lines = new ArrayList<>();
    byReason.forEach((reason, entries) ->
        lines.add(
            "no room for "
                + Wording.abbreviate(entries, MAX_NAMED_ENTRIES, e -> e.label(names))
                + ": "
                + reason));
    return new CapacityShortage(reasons, List.copyOf(lines), growth);
  }

  /** Returns whether a server was left out, or the whole service if the server is null. */
  public boolean contains(VirtualServer.Key service, @Nullable RealKey server) {
    return !reasons.isEmpty() && reasons.containsKey(new Entry(service, server));
  }

  /** Returns whether the entries only wait for a larger data plane that is being prepared. */
  public boolean growing() {
    return growth == Growth.PENDING;
  }

  /** Returns this shortage without the entries that were already left out in an earlier one. */
  public CapacityShortage newSince(CapacityShortage before, ServiceNameLookup names) {
    Map<Entry, String> added = new LinkedHashMap<>(reasons);
    added.keySet().removeIf(before.reasons::containsKey);
    return added.isEmpty() ? NONE : of(added, growth, names);
  }
}
