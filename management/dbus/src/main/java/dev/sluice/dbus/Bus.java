package dev.sluice.dbus;

import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.GlobalDefs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the VRRP instances on the system D-Bus with keepalived's objects, methods and signals,
 * if {@code enable_dbus} is set (docs/reference/keepalived-interfaces.md#d-bus). This class is the
 * entry point of the module.
 *
 * <p>The daemon calls {@link #apply} with each configuration, and reports each VRRP state change.
 * This class turns the changes into signals and queues them on a {@link BusConnectionManager},
 * whose threads do all I/O. Incoming method calls go to {@link BusMethodDispatcher}. Any thread may
 * call the public methods. Only {@link #close} waits for the bus, and no method fails if the bus is
 * unavailable.
 */
public final class Bus implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Bus.class.getName());

  private final BusBackend backend;
  private final String address;
  private final BusMethodDispatcher methods;
  private final AtomicLong changes = new AtomicLong();
  private volatile States states = new States(-1, Map.of());
  private volatile BusObjectTree tree = BusObjectTree.of(EmptyConfiguration.get());

  /**
   * The objects before the last reload. The removal of an instance is reported after that reload,
   * and needs the instance's old path.
   */
  private BusObjectTree previousTree = tree;

  private @Nullable BusConnectionManager link;
  private String name = "";

  /**
   * The cached instance states, valid while the change counter equals {@code changes}. Any user may
   * query a state, and such queries must not put load on the VRRP thread.
   */
  private record States(long changes, Map<String, BusInstanceState> byName) {}

  /**
   * Creates the service, which does not connect to the bus before {@link #apply}.
   *
   * @param environment may name the bus in {@code DBUS_SYSTEM_BUS_ADDRESS}
   */
  public Bus(BusBackend backend, Map<String, String> environment) {
    this.backend = backend;
    this.address =
        environment.getOrDefault(
            "DBUS_SYSTEM_BUS_ADDRESS", "unix:path=/run/dbus/system_bus_socket");
    this.methods = new BusMethodDispatcher(backend, this::state, Bus::machineId);
  }

  /**
   * Publishes the instances of this configuration, or disconnects from the bus if the configuration
   * disables D-Bus.
   */
  public synchronized void apply(Configuration configuration) {
    GlobalDefs.DBus wanted = configuration.global().monitoring().dbus();
    if (!wanted.enabled() || !wanted.serviceName().equals(name)) {
      disconnect();
    }
    previousTree = tree;
    tree = BusObjectTree.of(configuration);
    name = wanted.serviceName();
    changes.incrementAndGet();
    if (link != null) {
      link.send(tree.signal("VrrpReloaded"));
    } else if (wanted.enabled()) {
      link = new BusConnectionManager(address, name, this::initialSignals, this::handleCall);
    }
  }

  /** Signals that an instance has changed its state. */
  public synchronized void changed(String instance, BusInstanceState state) {
    publishState(tree.path(instance), state);
  }

  /**
   * Signals that an instance is in FAULT because its interface does not exist. An instance with
   * {@code notify_deleted} is reported as DELETED.
   */
  public synchronized void lostInterface(String instance) {
    String path = tree.path(instance);
    publishState(
        path, tree.hasNotifyDeleted(path) ? BusInstanceState.DELETED : BusInstanceState.FAULT);
  }

  /** Invalidates the cached states after instances were renamed. */
  public void renamed() {
    changes.incrementAndGet();
  }

  /** Signals that the last reload has removed an instance, which was in the state {@code from}. */
  public synchronized void removed(String instance, BusInstanceState from) {
    String path = previousTree.path(instance);
    if (previousTree.hasNotifyDeleted(path)) {
      publishState(path, BusInstanceState.DELETED);
    } else if (from != BusInstanceState.FAULT) {
      publishState(path, BusInstanceState.FAULT);
    }
  }

  private void publishState(@Nullable String path, BusInstanceState state) {
    changes.incrementAndGet();
    if (link != null && path != null) {
      link.send(BusObjectTree.signal(path, state));
    }
  }

  private BusInstanceState state(String instance) {
    States cached = states;
    long changeCount = changes.get();
    if (cached.changes != changeCount) {
      cached = new States(changeCount, backend.states());
      states = cached;
    }
    return cached.byName.getOrDefault(instance, BusInstanceState.INIT);
  }

  private List<BusSignal> initialSignals() {
    BusObjectTree currentTree = tree;
    var signals = new ArrayList<>(List.of(currentTree.signal("VrrpStarted")));
    currentTree
        .instances()
        .forEach((path, i) -> signals.add(BusObjectTree.signal(path, state(i.name()))));
    return signals;
  }

  private BusReply handleCall(BusMethodCall call) {
    try {
      return methods.dispatch(tree, call);
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.DEBUG, "a call by D-Bus has failed", e);
      return new BusReply.Refused("Failed", call.method() + " has failed: " + e.getMessage());
    }
  }

  private static String machineId() {
    Path file = Path.of("/var/lib/dbus/machine-id");
    try {
      return Files.readString(Files.exists(file) ? file : Path.of("/etc/machine-id")).strip();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read /etc/machine-id", e);
    }
  }

  private void disconnect() {
    if (link != null) {
      link.send(tree.signal("VrrpStopped"));
      link.end();
      link = null;
    }
  }

  /** Disconnects from the bus, and waits briefly for the last signals to be sent. */
  @Override
  public synchronized void close() {
    BusConnectionManager last = link;
    disconnect();
    if (last != null) {
      last.awaitEnd();
    }
  }
}
