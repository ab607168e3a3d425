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
 * Shows VRRP on the system bus, as {@code enable_dbus} asks for it
 * (docs/reference/keepalived-interfaces.md#d-bus). No method but {@link #close} waits for anything,
 * and none fails for the bus's sake.
 */
public final class Bus implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Bus.class.getName());

  private final Subject subject;
  private final String address;
  private final Methods methods;
  private final AtomicLong changes = new AtomicLong();
  private volatile States states = new States(-1, Map.of());
  private volatile ObjectTree tree = ObjectTree.of(EmptyConfiguration.get());

  /** Before the last reload: the end of an instance is told after it. */
  private ObjectTree before = tree;

  private @Nullable BusLink link;
  private String name = "";

  /** As they were after so many changes. Any user may ask, and VRRP's thread must not feel it. */
  private record States(long changes, Map<String, InstanceState> byName) {}

  /**
   * Nothing is shown before {@link #apply}.
   *
   * @param environment may name the bus by {@code DBUS_SYSTEM_BUS_ADDRESS}
   */
  public Bus(Subject subject, Map<String, String> environment) {
    this.subject = subject;
    this.address =
        environment.getOrDefault(
            "DBUS_SYSTEM_BUS_ADDRESS", "unix:path=/run/dbus/system_bus_socket");
    this.methods = new Methods(subject, this::state, Bus::machineId);
  }

  /** Shows the instances of this configuration, or leaves the bus if it wants none. */
  public synchronized void apply(Configuration configuration) {
    GlobalDefs.DBus wanted = configuration.global().monitoring().dbus();
    if (!wanted.enabled() || !wanted.serviceName().equals(name)) {
      leave();
    }
    before = tree;
    tree = ObjectTree.of(configuration);
    name = wanted.serviceName();
    changes.incrementAndGet();
    if (link != null) {
      link.send(tree.signal("VrrpReloaded"));
    } else if (wanted.enabled()) {
      link = new BusLink(address, name, this::greeting, this::answer);
    }
  }

  /** An instance has a new state. */
  public synchronized void changed(String instance, InstanceState state) {
    tell(tree.path(instance), state);
  }

  /** An instance is in FAULT because its interface does not exist. */
  public synchronized void lostInterface(String instance) {
    String path = tree.path(instance);
    tell(path, tree.tellsDeleted(path) ? InstanceState.DELETED : InstanceState.FAULT);
  }

  /** Instances have other names. */
  public void renamed() {
    changes.incrementAndGet();
  }

  /** The last reload has ended an instance, which was in this state. */
  public synchronized void removed(String instance, InstanceState from) {
    String path = before.path(instance);
    if (before.tellsDeleted(path)) {
      tell(path, InstanceState.DELETED);
    } else if (from != InstanceState.FAULT) {
      tell(path, InstanceState.FAULT);
    }
  }

  private void tell(@Nullable String path, InstanceState state) {
    changes.incrementAndGet();
    if (link != null && path != null) {
      link.send(ObjectTree.signal(path, state));
    }
  }

  private InstanceState state(String instance) {
    States known = states;
    long now = changes.get();
    if (known.changes != now) {
      known = new States(now, subject.states());
      states = known;
    }
    return known.byName.getOrDefault(instance, InstanceState.INIT);
  }

  private List<Signal> greeting() {
    ObjectTree now = tree;
    var signals = new ArrayList<>(List.of(now.signal("VrrpStarted")));
    now.instances().forEach((path, i) -> signals.add(ObjectTree.signal(path, state(i.name()))));
    return signals;
  }

  private Reply answer(Call call) {
    try {
      return methods.answer(tree, call);
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.DEBUG, "a call by D-Bus has failed", e);
      return new Reply.Refused("Failed", call.method() + " has failed: " + e.getMessage());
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

  private void leave() {
    if (link != null) {
      link.send(tree.signal("VrrpStopped"));
      link.end();
      link = null;
    }
  }

  /** Leaves the bus; waits for that a little. */
  @Override
  public synchronized void close() {
    BusLink last = link;
    leave();
    if (last != null) {
      last.awaitEnd();
    }
  }
}
