package dev.sluice.director.testing;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.SYNC;
import static dev.sluice.director.testing.Blocks.TWO;

import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.DirectorHealthReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Objects;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Two directors that are in sync. Each knows the other as 192.0.2.2. */
public final class TestPair {
  public final TestDirector a = new TestDirector("lb1", DirectorOptions.DEFAULT);
  public final TestDirector b = new TestDirector("lb2", DirectorOptions.DEFAULT);

  /** What {@link #a} hears of the summary of {@link #b}. */
  public UnaryOperator<DirectorSummary> fromB = summary -> summary;

  /** The stage in which the link from {@link #b} to {@link #a} is, by the time that has passed. */
  public LongFunction<SyncSnapshot.Stage> stageAtMillis = _ -> SyncSnapshot.Stage.IN_STEP;

  public long millisPassed;

  /** Starts both, with {@code connection_sync}; {@link #a} is MASTER, and all servers are up. */
  public TestPair(String ofA, String ofB) {
    a.configure(SYNC + ofA).become(VrrpState.MASTER);
    b.configure(SYNC + ofB);
    a.check(true, ONE, TWO);
    b.check(true, ONE, TWO);
    pass(200);
  }

  /** Lets time pass. If one leaves the mastership or takes it, the other follows. */
  public void pass(long millis) {
    for (long done = 0; done < millis; done += 100) {
      millisPassed += 100;
      a.hear(TestDirector.peer(stageAtMillis.apply(millisPassed), fromB.apply(b.told())));
      b.hear(TestDirector.peer(SyncSnapshot.Stage.IN_STEP, a.told()));
      a.pass(100);
      b.pass(100);
      if (a.vrrp.isMaster() == b.vrrp.isMaster()) {
        b.become(a.vrrp.isMaster() ? VrrpState.BACKUP : VrrpState.MASTER);
      }
    }
  }

  /** Gives {@link #a} an order, and lets time pass until it is answered. */
  public HandoverCommand.Outcome order(HandoverCommand order) {
    pass(1_100);
    Supplier<HandoverCommand.@Nullable Outcome> answer = a.order(order);
    for (int i = 0; i < 300 && answer.get() == null; i++) {
      pass(100);
    }
    pass(100);
    return Objects.requireNonNull(answer.get(), "no answer in 30 s");
  }

  /** A summary with another report of services; null: as a released version sends it. */
  public static DirectorSummary with(DirectorSummary s, @Nullable DirectorHealthReport health) {
    return new DirectorSummary(
        s.name(),
        s.handingOver(),
        s.assistingHandover(),
        s.syncDaemon(),
        s.routers(),
        s.announced(),
        s.tables(),
        s.site(),
        s.siteCommands(),
        health,
        null,
        null,
        null,
        null,
        null,
        ClientArrivalReport.NONE,
        List.of(),
        List.of(),
        null);
  }

  /** Whether {@link #a} is MASTER. */
  public boolean isAtA() {
    return a.vrrp.isMaster();
  }
}
