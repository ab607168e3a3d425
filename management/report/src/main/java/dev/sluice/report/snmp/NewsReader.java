package dev.sluice.report.snmp;

import dev.sluice.config.model.Configuration;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.lvs.pool.PoolEvent;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.snmp.subject.News;
import dev.sluice.snmp.subject.News.Stage;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds in the journal what SNMP notifies of. */
final class NewsReader {
  private static final Map<VrrpCounter, News.Flaw> FLAWS =
      Map.of(
          VrrpCounter.AUTH_INVALID_TYPE, News.Flaw.AUTH_INVALID_TYPE,
          VrrpCounter.AUTH_TYPE_MISMATCH, News.Flaw.AUTH_TYPE_MISMATCH,
          VrrpCounter.AUTH_FAILURE, News.Flaw.AUTH_FAILURE,
          VrrpCounter.TTL, News.Flaw.TTL,
          VrrpCounter.VERSION, News.Flaw.VERSION,
          VrrpCounter.CHECKSUM, News.Flaw.CHECKSUM);

  /** Instances, also former ones, that are reported as deleted, not as faulty. */
  private volatile Set<String> deleting = Set.of();

  /** Follows a configuration, before its events come. */
  void apply(Configuration next) {
    var names = new HashSet<>(deleting);
    next.vrrpInstances()
        .forEach(i -> {
          if (i.notification().scripts().tellsDeleted()) {
            names.add(i.name());
          } else {
            names.remove(i.name());
          }
        });
    deleting = Set.copyOf(names);
  }

  /** The news of an event; null: none. */
  @Nullable News of(JournalEvent event) {
    if (event instanceof JournalEvent.Vrrp(VrrpEvent of)) {
      return of(of);
    }
    return event instanceof JournalEvent.Pool(PoolEvent of, var _) ? of(of) : null;
  }

  private @Nullable News of(VrrpEvent event) {
    return switch (event) {
      case VrrpEvent.StateChanged e ->
          new News.Instance(
              e.instance(),
              e.interfaceGone() && deleting.contains(e.instance()) ? Stage.DELETED : stage(e.to()));
      case VrrpEvent.InstanceStopped e when !e.removed() ->
          new News.Instance(e.instance(), Stage.STOPPED);
      case VrrpEvent.InstanceStopped e when deleting.contains(e.instance()) ->
          new News.Instance(e.instance(), Stage.DELETED);
      case VrrpEvent.InstanceStopped e ->
          e.from() == VrrpState.FAULT ? null : new News.Instance(e.instance(), Stage.FAULT);
      case VrrpEvent.GroupStateChanged e -> new News.Group(e.group(), stage(e.to()));
      case VrrpEvent.GroupStopped e -> new News.Group(e.group(), Stage.STOPPED);
      case VrrpEvent.PacketRejected e -> {
        News.Flaw flaw = FLAWS.get(e.reason());
        yield flaw == null ? null : new News.Rejected(e.instance(), flaw, e.sender());
      }
      case VrrpEvent.Resumed _,
          VrrpEvent.GroupResumed _,
          VrrpEvent.InstancesRenamed _,
          VrrpEvent.GroupsRenamed _,
          VrrpEvent.PriorityChanged _,
          VrrpEvent.MasterSeen _,
          VrrpEvent.LowerPrioritySeen _,
          VrrpEvent.ConflictWon _,
          VrrpEvent.AddressAdded _,
          VrrpEvent.AddressRemoved _,
          VrrpEvent.AddressFailed _,
          VrrpEvent.ObjectChanged _,
          VrrpEvent.ObjectFailed _,
          VrrpEvent.Restored _,
          VrrpEvent.ScriptChanged _,
          VrrpEvent.ProgramChanged _,
          VrrpEvent.Warning _ ->
          null;
    };
  }

  /**
   * The end of a service without {@code omega}, of which the journal has nothing: keepalived runs
   * no script then, and notifies all the same ({@code clear_service_rs}).
   */
  static List<News> ofEnd(ServicePool pool, boolean flush) {
    var all = new ArrayList<News>();
    if (!pool.config().pool().omega()) {
      PoolStatus status = pool.status();
      // Behind a sorry server they were out already.
      if (!flush && (status.quorumUp() || status.sorry() == null)) {
        status.reals().stream()
            .filter(PoolStatus.Real::alive)
            .forEach(real -> all.add(new News.Real(pool.key(), real.key(), false)));
      }
      all.add(new News.Quorum(pool.key(), /* met= */ false, /* ends= */ true));
    }
    return all;
  }

  private static Stage stage(VrrpState state) {
    return switch (state) {
      case INIT -> Stage.INIT;
      case BACKUP -> Stage.BACKUP;
      case MASTER -> Stage.MASTER;
      case FAULT -> Stage.FAULT;
    };
  }

  private static @Nullable News of(PoolEvent event) {
    return switch (event) {
      case PoolEvent.RealUp e -> new News.Real(e.service(), e.real(), true);
      case PoolEvent.RealDown e -> new News.Real(e.service(), e.real(), false);
      case PoolEvent.QuorumGained e ->
          new News.Quorum(e.service(), /* met= */ true, /* ends= */ false);
      case PoolEvent.QuorumLost e ->
          new News.Quorum(e.service(), false, e.cause().equals("stopping"));
      case PoolEvent.WeightChanged _,
          PoolEvent.SorryServerIn _,
          PoolEvent.SorryServerOut _,
          PoolEvent.BorrowingBegan _,
          PoolEvent.BorrowingEnded _,
          PoolEvent.FailOpenBegan _,
          PoolEvent.FailOpenEnded _ ->
          null;
    };
  }
}
