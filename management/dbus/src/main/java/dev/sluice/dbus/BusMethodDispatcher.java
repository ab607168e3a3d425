package dev.sluice.dbus;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.dbus.BusReply.Property;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Dispatches an incoming D-Bus method call: it finds the object and the method, validates the
 * signature, and calls the daemon. It runs on the thread on which {@link BusConnectionManager}
 * serves calls.
 *
 * <p>The bus enforces access control by its policy, which matches on the interface that a call
 * names. A method is therefore looked up only in that interface.
 *
 * @param states returns the state of an instance by its name
 * @param machineId supplies the D-Bus machine ID of the host
 */
record BusMethodDispatcher(
    BusBackend backend, Function<String, BusInstanceState> states, Supplier<String> machineId) {
  /** The interfaces that are available even at a path without an object. */
  private static final List<BusInterface> ANYWHERE =
      List.of(BusInterface.INTROSPECTABLE, BusInterface.PEER);

  private static final BusReply DONE = new BusReply.Done();

  BusReply dispatch(BusObjectTree tree, BusMethodCall call) {
    List<BusInterface> interfaces = tree.interfaces(call.path());
    BusInterface target =
        (interfaces.isEmpty() ? ANYWHERE : interfaces)
            .stream()
                .filter(one -> one.busName.equals(call.interfaceName()))
                .filter(one -> one.methods.containsKey(call.method()))
                .findFirst()
                .orElse(null);
    if (target == null) {
      return new BusReply.Refused(
          "UnknownMethod",
          interfaces.isEmpty()
              ? "there is no object at " + call.path()
              : "%s has no method %s in the interface %s"
                  .formatted(call.path(), call.method(), call.interfaceName()));
    }
    String wanted = target.methods.get(call.method());
    if (!call.signature().equals(wanted)) {
      return invalid("%s takes (%s), not (%s)".formatted(call.method(), wanted, call.signature()));
    }
    return switch (target) {
      case INTROSPECTABLE -> new BusReply.Text(tree.xml(call.path()));
      case PEER -> call.method().equals("Ping") ? DONE : new BusReply.Text(machineId.get());
      case PROPERTIES -> properties(tree, call);
      case VRRP -> vrrp(call.method());
      case INSTANCE -> {
        backend.sendGarp(Objects.requireNonNull(tree.instances().get(call.path())).name());
        yield DONE;
      }
    };
  }

  private BusReply vrrp(String method) {
    switch (method) {
      case "PrintData" -> backend.print(BusBackend.Print.DATA);
      case "PrintStats" -> backend.print(BusBackend.Print.STATS);
      case "PrintStatsClear" -> backend.print(BusBackend.Print.STATS_CLEAR);
      case "ReloadConfig" -> backend.reload();
      default -> throw new IllegalArgumentException(method);
    }
    return DONE;
  }

  private BusReply properties(BusObjectTree tree, BusMethodCall call) {
    if (call.method().equals("Set")) {
      return invalid("no property can be set");
    }
    String name = call.arguments().getFirst();
    if (!name.isEmpty()
        && tree.interfaces(call.path()).stream().noneMatch(one -> one.busName.equals(name))) {
      return invalid(call.path() + " has no interface " + name);
    }
    VrrpInstance instance = tree.instances().get(call.path());
    List<Property> all =
        instance != null && (name.isEmpty() || name.equals(BusInterface.INSTANCE.busName))
            ? properties(instance.name())
            : List.of();
    if (call.method().equals("GetAll")) {
      return new BusReply.All(all);
    }
    return all.stream()
        .filter(property -> property.name().equals(call.arguments().getLast()))
        .<BusReply>map(BusReply.One::new)
        .findFirst()
        .orElseGet(() -> invalid(call.path() + " has no property " + call.arguments().getLast()));
  }

  private List<Property> properties(String instance) {
    BusInstanceState state = states.apply(instance);
    return List.of(
        new Property("Name", "(s)", List.of(instance)),
        new Property("State", "(us)", List.of(state.number, state.label)));
  }

  private static BusReply invalid(String why) {
    return new BusReply.Refused("InvalidArgs", why);
  }
}
