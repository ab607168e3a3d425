package dev.sluice.sync;

import dev.sluice.sync.SharedChange.Item;
import java.util.Map;

/**
 * A director's report about {@code share_changes}, the replication of runtime overrides. It is part
 * of the {@link DirectorSummary}. Peers merge the reported changes into their own, and also use the
 * report as confirmation that a change was applied.
 *
 * @param enabled whether the director has {@code share_changes} configured
 * @param known all changes that the director knows, including those for other sites
 * @param skipped the changes for its site that the director has not applied, each with the reason
 * @param planeFault why the director's data plane does not have the complete service table; empty
 *     if it has
 * @param compactDrains whether the director's release knows {@link
 *     SharedChange.Aspect#COMPACT_DRAIN}
 */
public record SharedChangesReport(
    boolean enabled,
    SharedChangeSet known,
    Map<Item, String> skipped,
    String planeFault,
    boolean compactDrains) {
  /** The report of a director without {@code share_changes}. */
  public static final SharedChangesReport OFF =
      new SharedChangesReport(false, SharedChangeSet.EMPTY, Map.of(), "", true);

  /** The reason for skipping a change of a server or service that the director does not have. */
  public static final String REASON_NOT_CONFIGURED = "it is not configured there";

  public SharedChangesReport {
    skipped = Map.copyOf(skipped);
  }
}
