package dev.sluice.daemon.override;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.director.override.ServerSelection;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.sync.DrainedServerUsage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Serves requests that wait for real servers or a site to reach a state, for example until a
 * drained server has no connections left.
 *
 * <p>The director does the counting, and evaluates the condition. This class polls the director
 * every 100 ms from the thread that serves the request, so the core thread never blocks.
 */
public final class ServerStateWaitHandler {
  private static final long POLL_INTERVAL_NANOS = 100_000_000;

  /**
   * How long {@code drain site --wait} waits for the site's clients to leave. The client can then
   * continue with a {@link ServerWait}.
   */
  private static final int SITE_DRAIN_TIMEOUT_SECONDS = 15;

  private ServerStateWaitHandler() {}

  /**
   * Blocks until the condition is met, can no longer be met, or times out, and returns the
   * response.
   */
  public static Answer await(ServerWait wait, CoreThread core, DirectorLoop director) {
    if (wait.director() != null) {
      return Answer.of(poll(wait.waitSeconds(), core, director.view()::directorWaitStatus));
    }
    String site = wait.site();
    if (site != null) {
      return Answer.of(poll(wait.waitSeconds(), core, () -> director.view().siteWaitStatus(site)));
    }
    ServicePlan plan =
        core.callAndWait(CoreThread.QUERY_TIMEOUT_MILLIS, () -> director.view().plan());
    List<DrainedServerUsage.ServerId> servers =
        ServerSelection.of(plan.pools(), wait.service(), wait.real());
    if (servers.isEmpty()) {
      String real = wait.real() == null ? "" : " '" + wait.real() + "'";
      return Answer.of(
          Failure.notFound(
              "real server" + real + (wait.service() == null ? "" : " in " + wait.service())));
    }
    return Answer.of(
        poll(
            wait.waitSeconds(),
            core,
            () -> {
              director.process(new DirectorInput.ServersAwaited(servers));
              return director.view().serverWaitStatus(wait.until(), servers);
            }));
  }

  /**
   * Returns the response to {@code drain site --wait}, once the site's clients have left or the
   * timeout has expired.
   */
  public static DirectorAnswer awaitSiteDrained(
      String site, DirectorAnswer drained, CoreThread core, DirectorLoop director) {
    return drained.after(
        "site " + site,
        poll(SITE_DRAIN_TIMEOUT_SECONDS, core, () -> director.view().siteWaitStatus(site)));
  }

  private static ServerWaitAnswer poll(
      int timeoutSeconds, CoreThread core, Supplier<ServerWaitAnswer> query) {
    long deadlineNanos = System.nanoTime() + Duration.ofSeconds(timeoutSeconds).toNanos();
    while (true) {
      ServerWaitAnswer result = core.callAndWait(CoreThread.CHANGE_TIMEOUT_MILLIS, query::get);
      if (result.done()
          || result.futile()
          || deadlineNanos - System.nanoTime() <= 0
          || Thread.currentThread().isInterrupted()) {
        return result;
      }
      LockSupport.parkNanos(POLL_INTERVAL_NANOS);
    }
  }
}
