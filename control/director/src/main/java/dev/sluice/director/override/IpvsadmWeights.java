package dev.sluice.director.override;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The life of a weight that ipvsadm has set for a configured server. As in the kernel's IPVS, it
 * belongs to one machine, and ends when the file's weight is set again: by ipvsadm, by a changed
 * file, or by a reboot. {@link ServiceOverride#fileWeight} marks it.
 */
public final class IpvsadmWeights {
  /** The mark after a reboot, which equals no weight in any file. */
  public static final int OF_EARLIER_BOOT = -1;

  /** The overrides and the shared changes without the weights that have ended. */
  public record Remaining(RuntimeOverrides overrides, KnownSharedChanges known) {}

  private IpvsadmWeights() {}

  /**
   * Marks the weight that this change has just set. It names one service and server by their IDs.
   */
  public static RuntimeOverrides mark(
      RuntimeOverrides overrides,
      ServiceChange change,
      Map<VirtualServer.Key, VirtualServer> base) {
    List<ServiceOverride> all = new ArrayList<>(overrides.all());
    all.replaceAll(o ->
        o.service().equals(change.service()) && o.real() != null && o.real().equals(change.real())
            ? o.withWeight(o.weight(), fileWeight(o, overrides, base))
            : o);
    return overrides.with(all);
  }

  /** Removes the weights that have ended. A shared weight that one has hidden applies again. */
  public static Remaining withoutEnded(
      RuntimeOverrides overrides,
      KnownSharedChanges known,
      ChangeSharingContext scope,
      Map<VirtualServer.Key, VirtualServer> base) {
    if (overrides.all().stream().allMatch(o -> o.fileWeight() == null)) {
      return new Remaining(overrides, known);
    }
    List<ServiceOverride> kept = new ArrayList<>();
    KnownSharedChanges rest = known;
    for (ServiceOverride o : overrides.all()) {
      Item item = scope.item(o, Aspect.WEIGHT);
      if (!hasEnded(o, fileWeight(o, overrides, base), known.set().effectiveChange(item))) {
        kept.add(o);
        continue;
      }
      rest = rest.withoutLocal(item);
      if (o.admin() != null || o.added()) {
        kept.add(o.withWeight(null, null));
      }
    }
    return new Remaining(overrides.with(kept), rest);
  }

  private static boolean hasEnded(
      ServiceOverride o, @Nullable Integer inFile, @Nullable SharedChange shared) {
    Integer marked = o.fileWeight();
    return marked != null
        && (marked == OF_EARLIER_BOOT
            || (inFile != null && !inFile.equals(marked))
            || (marked.equals(o.weight()) && (shared == null || shared.value() == null)));
  }

  /**
   * Returns the server's weight without an override, or null if only an override has the server, or
   * none.
   */
  private static @Nullable Integer fileWeight(
      ServiceOverride o, RuntimeOverrides overrides, Map<VirtualServer.Key, VirtualServer> base) {
    VirtualServer.Key key = ServiceSelectors.parseServiceId(o.service());
    VirtualServer service = overrides.added().getOrDefault(key, base.get(key));
    return service == null
        ? null
        : service.realServers().stream()
            .filter(real -> ServiceSelectors.serverId(real).equals(o.real()))
            .map(RealServer::weight)
            .findFirst()
            .orElse(null);
  }
}
