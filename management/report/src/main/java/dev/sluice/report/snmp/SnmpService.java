package dev.sluice.report.snmp;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.diagnose.otherdaemons.SnmpOption;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.snmp.Snmp;
import dev.sluice.snmp.subject.News;
import dev.sluice.snmp.subject.Subject;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * {@code enable_snmp_vrrp} and its kin. A daemon without them loads nothing for it.
 *
 * <p>{@link #apply} and {@link #close} come from one thread at a time, {@link #accept} from any.
 */
public final class SnmpService implements Consumer<JournalEvent>, AutoCloseable {
  private final SnmpOption option;
  private final Supplier<Subject> subject;
  private final NewsReader news = new NewsReader();
  private volatile @Nullable Snmp running;

  /**
   * Nothing is shown before {@link #apply}.
   *
   * @param option of the command line
   * @param subject asked once, when something is to be shown
   */
  public SnmpService(SnmpOption option, Supplier<Subject> subject) {
    this.option = option;
    this.subject = subject;
  }

  /** Shows what this configuration wants; returns before the agent knows. */
  public void apply(Configuration configuration) {
    GlobalDefs.Snmp wanted = option.over(configuration.global().monitoring().snmp());
    Snmp snmp = running;
    if (snmp == null) {
      if (!wanted.any()) {
        return;
      }
      snmp = new Snmp(subject.get());
      running = snmp;
    }
    news.apply(configuration);
    snmp.apply(wanted);
  }

  /** Notifies of an event, if the configuration wants that; returns at once. */
  @Override
  public void accept(JournalEvent event) {
    Snmp snmp = running;
    News found = snmp == null ? null : news.of(event);
    if (snmp != null && found != null) {
      snmp.tell(found);
    }
  }

  /** Notifies of the services that have ended with the daemon, as they were before. */
  public void ended(List<ServicePool> pools, boolean flush) {
    Snmp snmp = running;
    if (snmp != null && snmp.notifies()) {
      pools.forEach(pool -> NewsReader.ofEnd(pool, flush).forEach(snmp::tell));
    }
  }

  @Override
  public void close() {
    Snmp snmp = running;
    if (snmp != null) {
      snmp.close();
    }
  }
}
