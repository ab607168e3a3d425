package dev.sluice.report.dbus;

import dev.sluice.config.model.Configuration;
import dev.sluice.dbus.Bus;
import dev.sluice.dbus.BusBackend;
import dev.sluice.dbus.BusInstanceState;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.report.dump.KeepalivedDumpWriter;
import dev.sluice.report.source.VrrpStateSource;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects the daemon to D-Bus, for the keyword {@code enable_dbus}. It publishes the states of the
 * VRRP instances, turns their journal events into D-Bus signals, and passes the D-Bus methods for
 * dumps, reloads and gratuitous ARP on to the daemon. No class of the D-Bus module is loaded until
 * a configuration enables it.
 *
 * <p>{@link #apply} and {@link #close} must be called by one thread at a time. {@link #accept} may
 * be called from any thread.
 */
public final class DbusAdapter implements Consumer<JournalEvent>, AutoCloseable {
  private final VrrpStateSource vrrp;
  private final Daemon daemon;
  private volatile @Nullable Running running;

  /** The commands that D-Bus clients can give the daemon. Unix signals trigger the same ones. */
  public interface Daemon {
    /** Writes a dump, and returns when the file has been written. */
    void dump(KeepalivedDumpWriter.Kind kind);

    /** Starts a reload of the configuration file, and returns at once. */
    void reload();
  }

  /** Creates the adapter. Nothing appears on the bus before {@link #apply}. */
  public DbusAdapter(VrrpStateSource vrrp, Daemon daemon) {
    this.vrrp = vrrp;
    this.daemon = daemon;
  }

  /**
   * Applies the D-Bus settings and the instances of a configuration. Call it before the events of
   * that configuration arrive. It returns before the bus has been updated.
   */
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
      now.onVrrpEvent(of);
    }
  }

  @Override
  public void close() {
    Running now = running;
    if (now != null) {
      now.bus.close();
    }
  }

  /**
   * Holds every reference to the D-Bus module, so that the module is loaded only when it is
   * enabled.
   */
  private final class Running implements BusBackend {
    private final Bus bus = new Bus(this, System.getenv());

    void apply(Configuration configuration) {
      bus.apply(configuration);
    }

    void onVrrpEvent(VrrpEvent event) {
      if (event instanceof VrrpEvent.StateChanged e && e.interfaceGone()) {
        bus.lostInterface(e.instance());
      } else if (event instanceof VrrpEvent.StateChanged e) {
        bus.changed(e.instance(), state(e.to()));
      } else if (event instanceof VrrpEvent.Resumed e) {
        bus.changed(e.instance(), BusInstanceState.MASTER);
      } else if (event instanceof VrrpEvent.InstancesRenamed) {
        bus.renamed();
      } else if (event instanceof VrrpEvent.InstanceStopped e) {
        if (e.removed()) {
          bus.removed(e.instance(), state(e.from()));
        } else {
          bus.changed(e.instance(), BusInstanceState.STOP);
        }
      }
    }

    private static BusInstanceState state(VrrpState state) {
      return switch (state) {
        case INIT -> BusInstanceState.INIT;
        case BACKUP -> BusInstanceState.BACKUP;
        case MASTER -> BusInstanceState.MASTER;
        case FAULT -> BusInstanceState.FAULT;
      };
    }

    @Override
    public Map<String, BusInstanceState> states() {
      var states = new HashMap<String, BusInstanceState>();
      vrrp.snapshot().instances().forEach(i -> states.put(i.name(), state(i.state())));
      return states;
    }

    @Override
    public void print(Print what) {
      daemon.dump(
          switch (what) {
            case DATA -> KeepalivedDumpWriter.Kind.DATA;
            case STATS -> KeepalivedDumpWriter.Kind.STATS;
            case STATS_CLEAR -> KeepalivedDumpWriter.Kind.STATS_CLEAR;
          });
    }

    @Override
    public void reload() {
      daemon.reload();
    }

    @Override
    public void sendGarp(String instance) {
      vrrp.announceOnce(instance);
    }
  }
}
