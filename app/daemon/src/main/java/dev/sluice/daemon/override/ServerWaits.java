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
import dev.sluice.director.port.Input;
import dev.sluice.sync.ServerUse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Waits for servers and sites on the caller's thread, while the director does the counting. */
public final class ServerWaits {
  private static final long PERIOD_NANOS = 100_000_000;

  /** So long an order waits for the clients of a site; a {@link ServerWait} may follow. */
  private static final int SITE_SECONDS = 15;

  private ServerWaits() {}

  /** Answers when the wait is over or its time is up. */
  public static Answer await(ServerWait wait, CoreThread core, DirectorLoop director) {
    String site = wait.site();
    if (site != null) {
      return Answer.of(poll(wait.waitSeconds(), core, () -> director.view().awaitedSite(site)));
    }
    ServicePlan plan = core.ask(CoreThread.ANSWER_MILLIS, () -> director.view().plan());
    List<ServerUse.ServerId> servers =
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
              director.run(new Input.Watched(servers));
              return director.view().awaited(wait.until(), servers);
            }));
  }

  /** The answer to {@code drain site --wait}, once the clients have left or the time is up. */
  public static DirectorAnswer afterDrain(
      String site, DirectorAnswer drained, CoreThread core, DirectorLoop director) {
    return drained.after(site, poll(SITE_SECONDS, core, () -> director.view().awaitedSite(site)));
  }

  private static ServerWaitAnswer poll(
      int seconds, CoreThread core, Supplier<ServerWaitAnswer> question) {
    long end = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
    while (true) {
      ServerWaitAnswer answer = core.ask(CoreThread.CHANGE_MILLIS, question::get);
      if (answer.done()
          || answer.futile()
          || end - System.nanoTime() <= 0
          || Thread.currentThread().isInterrupted()) {
        return answer;
      }
      LockSupport.parkNanos(PERIOD_NANOS);
    }
  }
}
