package dev.sluice.report.snmp;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.diagnose.otherdaemons.SnmpOption;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.snmp.SnmpSubagent;
import dev.sluice.snmp.subject.SnmpDataSource;
import dev.sluice.snmp.subject.TrapEvent;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects the daemon to the host's SNMP agent, for {@code enable_snmp_vrrp} and the related
 * keywords. It starts the SNMP subagent when a configuration first enables it, and turns journal
 * events into traps. A daemon without these settings never loads the subagent.
 *
 * <p>{@link #apply} and {@link #close} must be called by one thread at a time. {@link #accept} may
 * be called from any thread.
 */
public final class SnmpService implements Consumer<JournalEvent>, AutoCloseable {
  private final SnmpOption option;
  private final Supplier<SnmpDataSource> dataSource;
  private final SnmpTrapMapper mapper = new SnmpTrapMapper();
  private volatile @Nullable SnmpSubagent running;

  /**
   * Creates the service, which stays inactive until {@link #apply}.
   *
   * @param option the SNMP options of the command line
   * @param dataSource supplies the source of the MIB data; called once, when SNMP is first enabled
   */
  public SnmpService(SnmpOption option, Supplier<SnmpDataSource> dataSource) {
    this.option = option;
    this.dataSource = dataSource;
  }

  /** Applies the SNMP settings of a configuration. It returns before the agent has been updated. */
  public void apply(Configuration configuration) {
    GlobalDefs.Snmp wanted = option.over(configuration.global().monitoring().snmp());
    SnmpSubagent snmp = running;
    if (snmp == null) {
      if (!wanted.any()) {
        return;
      }
      snmp = new SnmpSubagent(dataSource.get());
      running = snmp;
    }
    mapper.apply(configuration);
    snmp.apply(wanted);
  }

  /** Sends the traps for an event, if the configuration enables them. Returns at once. */
  @Override
  public void accept(JournalEvent event) {
    SnmpSubagent snmp = running;
    TrapEvent found = snmp == null ? null : mapper.of(event);
    if (snmp != null && found != null) {
      snmp.sendTraps(found);
    }
  }

  /**
   * Sends the traps for the services that stop together with the daemon.
   *
   * @param pools the state of the services before the stop
   */
  public void ended(List<ServicePool> pools, boolean flush) {
    SnmpSubagent snmp = running;
    if (snmp != null && snmp.areTrapsEnabled()) {
      pools.forEach(pool -> SnmpTrapMapper.trapsOnStop(pool, flush).forEach(snmp::sendTraps));
    }
  }

  @Override
  public void close() {
    SnmpSubagent snmp = running;
    if (snmp != null) {
      snmp.close();
    }
  }
}
