package dev.sluice.dbus;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.dbus.Reply.Property;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Carries out calls. Who may call what, the bus decides by its policy, and by the interface that a
 * call names: so a method is found in that interface only.
 *
 * @param states of an instance by its name
 * @param machineId as the bus's machine has it
 */
record Methods(
    Subject subject, Function<String, InstanceState> states, Supplier<String> machineId) {
  /** What even a path without an object answers. */
  private static final List<BusInterface> ANYWHERE =
      List.of(BusInterface.INTROSPECTABLE, BusInterface.PEER);

  private static final Reply DONE = new Reply.Done();

  Reply answer(ObjectTree tree, Call call) {
    List<BusInterface> there = tree.interfaces(call.path());
    BusInterface of =
        (there.isEmpty() ? ANYWHERE : there)
            .stream()
                .filter(one -> one.busName.equals(call.interfaceName()))
                .filter(one -> one.methods.containsKey(call.method()))
                .findFirst()
                .orElse(null);
    if (of == null) {
      return new Reply.Refused(
          "UnknownMethod",
          there.isEmpty()
              ? "there is no object at " + call.path()
              : "%s has no method %s in the interface %s"
                  .formatted(call.path(), call.method(), call.interfaceName()));
    }
    String wanted = of.methods.get(call.method());
    if (!call.signature().equals(wanted)) {
      return invalid("%s takes (%s), not (%s)".formatted(call.method(), wanted, call.signature()));
    }
    return switch (of) {
      case INTROSPECTABLE -> new Reply.Text(tree.xml(call.path()));
      case PEER -> call.method().equals("Ping") ? DONE : new Reply.Text(machineId.get());
      case PROPERTIES -> properties(tree, call);
      case VRRP -> vrrp(call.method());
      case INSTANCE -> {
        subject.announce(Objects.requireNonNull(tree.instances().get(call.path())).name());
        yield DONE;
      }
    };
  }

  private Reply vrrp(String method) {
    switch (method) {
      case "PrintData" -> subject.print(Subject.Print.DATA);
      case "PrintStats" -> subject.print(Subject.Print.STATS);
      case "PrintStatsClear" -> subject.print(Subject.Print.STATS_CLEAR);
      case "ReloadConfig" -> subject.reload();
      default -> throw new IllegalArgumentException(method);
    }
    return DONE;
  }

  private Reply properties(ObjectTree tree, Call call) {
    if (call.method().equals("Set")) {
      return invalid("no property can be set");
    }
    String name = call.words().getFirst();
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
      return new Reply.All(all);
    }
    return all.stream()
        .filter(property -> property.name().equals(call.words().getLast()))
        .<Reply>map(Reply.One::new)
        .findFirst()
        .orElseGet(() -> invalid(call.path() + " has no property " + call.words().getLast()));
  }

  private List<Property> properties(String instance) {
    InstanceState state = states.apply(instance);
    return List.of(
        new Property("Name", "(s)", List.of(instance)),
        new Property("State", "(us)", List.of(state.number, state.word)));
  }

  private static Reply invalid(String why) {
    return new Reply.Refused("InvalidArgs", why);
  }
}
