package dev.sluice.api.status;

import dev.sluice.api.config.DriftState;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemGroup;
import dev.sluice.api.problem.Problems;
import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Another director of {@code connection_sync}, as this one sees it.
 *
 * @param name its host name; null: it was never heard
 * @param version of its sluice; null: it is down, or of a release that does not report it
 * @param site its site, also while it is down; null: it has none, or was never heard
 * @param sync {@code in_sync}, {@code syncing}, {@code connecting}; {@code behind}: one side lags
 *     or cannot continue some connections; {@code one_way}: it is up, but connections are not
 *     shared in both directions; {@code down}
 * @param text the sync state in words: "in sync", "lb2 does not answer on the sync port"
 * @param services {@code "same"}; {@code "different"}: some have differed for a while; {@code
 *     "unknown"}: it is down, or of a release that does not compare
 * @param drifted the number of services that have differed for a while
 * @param trouble the lines of {@code problem_groups}
 * @param troubleCount the number of all its problems; null: it does not report that
 * @param backupOf the VRRP instances of this director that it could take over
 * @param problemGroups its worst problems; many of one code are folded into one entry
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record PeerState(
    @Nullable String name,
    @Nullable String version,
    @Nullable String site,
    SyncState sync,
    String text,
    DriftState services,
    int drifted,
    List<String> trouble,
    @Nullable Integer troubleCount,
    List<String> backupOf,
    List<ProblemGroup> problemGroups) {
  public PeerState {
    // A daemon may be older than the command.
    if (problemGroups == null) {
      problemGroups = Problems.fold(trouble.stream().map(Problem::ofOlderVersion).toList());
    }
  }
}
