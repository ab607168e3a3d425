package dev.sluice.report.dbus;

import dev.sluice.config.model.Configuration;
import dev.sluice.dbus.Bus;
import dev.sluice.dbus.InstanceState;
import dev.sluice.dbus.Subject;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.report.dump.Dumps;
import dev.sluice.report.source.VrrpSource;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * {@code enable_dbus}. A daemon without it loads nothing for it.
 *
 * <p>{@link #apply} and {@link #close} come from one thread at a time, {@link #accept} from any.
 */
public final class BusService implements Consumer<JournalEvent>, AutoCloseable {
  private final VrrpSource vrrp;
  private final Daemon daemon;
  private volatile @Nullable Running running;

  /** What signals can order, too. */
  public interface Daemon {
    /** Writes a dump, and returns when it is there. */
    void dump(Dumps.Kind kind);

    /** Has the file read again; returns at once. */
    void reload();
  }

  /** Nothing is shown before {@link #apply}. */
  public BusService(VrrpSource vrrp, Daemon daemon) {
    this.vrrp = vrrp;
    this.daemon = daemon;
  }

  /** Shows what this configuration wants, before its events come; returns before the bus knows. */
  public void apply(Configuration configuration) {
    if (running == null && configuration.global().monitoring().dbus().enabled()) {
      running = new Running();
    }
    Running now = running;
    if (now != null) {
      now.apply(configuration);
    }
  }

  /** Sends the signal of an event; returns at once. */
  @Override
  public void accept(JournalEvent event) {
    Running now = running;
    if (now != null && event instanceof JournalEvent.Vrrp(VrrpEvent of)) {
      now.read(of);
    }
  }

  @Override
  public void close() {
    Running now = running;
    if (now != null) {
      now.bus.close();
    }
  }

  /** All that names the module for D-Bus. */
  private final class Running implements Subject {
    private final Bus bus = new Bus(this, System.getenv());

    void apply(Configuration configuration) {
      bus.apply(configuration);
    }

    void read(VrrpEvent event) {
      if (event instanceof VrrpEvent.StateChanged e && e.interfaceGone()) {
        bus.lostInterface(e.instance());
      } else if (event instanceof VrrpEvent.StateChanged e) {
        bus.changed(e.instance(), state(e.to()));
      } else if (event instanceof VrrpEvent.Resumed e) {
        bus.changed(e.instance(), InstanceState.MASTER);
      } else if (event instanceof VrrpEvent.InstancesRenamed) {
        bus.renamed();
      } else if (event instanceof VrrpEvent.InstanceStopped e) {
        if (e.removed()) {
          bus.removed(e.instance(), state(e.from()));
        } else {
          bus.changed(e.instance(), InstanceState.STOP);
        }
      }
    }

    private static InstanceState state(VrrpState state) {
      return switch (state) {
        case INIT -> InstanceState.INIT;
        case BACKUP -> InstanceState.BACKUP;
        case MASTER -> InstanceState.MASTER;
        case FAULT -> InstanceState.FAULT;
      };
    }

    @Override
    public Map<String, InstanceState> states() {
      var states = new HashMap<String, InstanceState>();
      vrrp.snapshot().instances().forEach(i -> states.put(i.name(), state(i.state())));
      return states;
    }

    @Override
    public void print(Print what) {
      daemon.dump(
          switch (what) {
            case DATA -> Dumps.Kind.DATA;
            case STATS -> Dumps.Kind.STATS;
            case STATS_CLEAR -> Dumps.Kind.STATS_CLEAR;
          });
    }

    @Override
    public void reload() {
      daemon.reload();
    }

    @Override
    public void announce(String instance) {
      vrrp.announceOnce(instance);
    }
  }
}
