package dev.sluice.lvs.pool;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.WeightReport;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** An event for a pool. */
public sealed interface PoolInput {

  /**
   * The service begins: the daemon starts, or a reload brought a new service.
   *
   * @param announce {@code rs_init_notifies}: servers that count as alive at once are announced
   */
  record Started(boolean announce) implements PoolInput {}

  /**
   * The state of a checker. May be repeated; a verdict about a checker that is not configured (any
   * more) is ignored.
   *
   * @param index the checker's place in {@code RealServer.checkers()}
   * @param checker the definition the verdict was reached with
   * @param decided false: no verdict yet, {@code up} means nothing
   * @param turning up and failing its retries, or down and about to come up
   * @param dynamicWeight the weight a script asks for; null: the configured one
   * @param evidence in words, as "connection refused"
   * @param verifiedNanos when the last check began that reached or confirmed the verdict; {@link
   *     Long#MIN_VALUE}: there was none
   * @param returnedNanos when this director last returned: an earlier check takes no server out
   * @param refusing it is down, and the checked port is closed while the machine answers
   * @param report what the server has said of its weight
   */
  record Verdict(
      ServiceTable.RealKey real,
      int index,
      Checker checker,
      boolean decided,
      boolean up,
      boolean turning,
      @Nullable Integer dynamicWeight,
      String evidence,
      long verifiedNanos,
      long returnedNanos,
      boolean refusing,
      WeightReport report)
      implements PoolInput {}

  /**
   * Whether servers are up on the master. It applies to those that this director has not checked
   * since it returned.
   */
  record Adopted(Map<ServiceTable.RealKey, Boolean> up, long returnedNanos) implements PoolInput {}

  /**
   * Which servers no packet can reach as the service has it, whatever their checks say. One that is
   * not named can be reached.
   *
   * @param reasons why, for people
   */
  record Unusable(Map<ServiceTable.RealKey, Diagnosis> reasons) implements PoolInput {
    public Unusable {
      reasons = Map.copyOf(reasons);
    }
  }

  /** The networks of the other sites that are drained: their servers are borrowed last. */
  record SitesDrained(List<Net> networks) implements PoolInput {}

  /** Time has passed: weights that grow slowly are looked at. */
  record Tick() implements PoolInput {}

  /**
   * A reload: the same service, other settings or servers.
   *
   * @param announce as in {@link Started}, for servers that are new
   * @param checked false: the checks are suspended
   * @param added the new servers that an operator has added, which wait for a check
   * @param inCluster the file has a {@code cluster} block, so other new servers wait, too
   */
  record Reconfigured(
      VirtualServer desired,
      boolean announce,
      boolean checked,
      Set<ServiceTable.RealKey> added,
      boolean inCluster)
      implements PoolInput {}

  /** A reload dropped the service. */
  record Removed() implements PoolInput {}

  /** The daemon stops; {@code flush}: with {@code lvs_flush_on_stop}. */
  record Stopping(boolean flush) implements PoolInput {}
}
