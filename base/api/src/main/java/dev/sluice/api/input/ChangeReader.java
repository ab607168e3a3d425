package dev.sluice.api.input;

import dev.sluice.api.config.Candidate;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceChange.Then;
import dev.sluice.api.override.ServiceChanges;
import org.jspecify.annotations.Nullable;

/** Reads the commands that HTTP and the control socket have in common. */
public final class ChangeReader {
  /** The longest time until a deadline: three centuries. */
  public static final long MAX_DEADLINE_SECONDS = 10_000_000_000L;

  private static final int MAX_AUTHOR_LENGTH = 200;

  private ChangeReader() {}

  /** Runtime overrides. Their author goes into the log, so it is reduced to one short line. */
  public static ServiceChanges changes(Fields in) {
    refuseBareChange(in);
    in.refuseUnknown(ServiceChanges.class);

    return new ServiceChanges(
        in.required("changes", in.has("changes") ? in.objects("changes") : null).stream()
            .map(ChangeReader::change)
            .toList(),
        in.flag("dry_run"),
        generation(in),
        author(in),
        in.flag("local"));
  }

  /** Who gives an order, as one short line; null: unknown. */
  public static @Nullable String author(Fields in) {
    String by = in.optionalText("by");
    return by == null ? null : Names.oneLine(by, MAX_AUTHOR_LENGTH);
  }

  /** Refuses the fields of a single change where the list of changes is expected. */
  public static void refuseBareChange(Fields in) {
    for (String name : Fields.namesOf(ServiceChange.class)) {
      if (in.has(name)) {
        throw in.error(
            "the field '%s' belongs inside the list 'changes', as in {\"changes\":[{\"operation\":\"drain\",\"real\":\"192.0.2.21\"}]}"
                .formatted(name));
      }
    }
  }

  /** The generation that a command expects; null: any. */
  public static @Nullable Long generation(Fields in) {
    return in.optionalNumber("generation", 0, Long.MAX_VALUE);
  }

  private static ServiceChange change(Fields in) {
    in.refuseUnknown(ServiceChange.class);
    Operation operation = in.choice("operation", Operation.values(), Operation::word);
    if (operation == Operation.ADD && in.has("block")) {
      String block = in.text("block");
      in.refuseUnread("'add' with a block");
      return new ServiceChange(
          operation,
          /* service= */ null,
          /* real= */ null,
          /* weight= */ null,
          /* deadlineSeconds= */ null,
          /* then= */ null,
          block);
    }
    if (operation == Operation.BLOCK || operation == Operation.UNBLOCK) {
      return ofClients(operation, in);
    }
    Long weight =
        operation == Operation.SET || operation == Operation.ADD
            ? in.optionalNumber("weight", 0, Integer.MAX_VALUE)
            : null;
    Long deadline = null;
    Then then = null;
    if (operation == Operation.DRAIN) {
      deadline = in.optionalNumber("deadline_seconds", 1, MAX_DEADLINE_SECONDS);
      then = in.optionalChoice("then", Then.values(), Then::word);
      if (then != null && deadline == null) {
        throw in.error("'then' has no effect without 'deadline_seconds'");
      }
    }
    var change =
        new ServiceChange(
            operation,
            in.optionalText("service"),
            in.optionalText("real"),
            weight == null ? null : weight.intValue(),
            deadline,
            then,
            null,
            operation == Operation.ADD ? in.optionalText("name") : null);
    Long keep =
        operation == Operation.DRAIN || operation == Operation.MAINTENANCE
            ? in.optionalNumber("keep", 1, Integer.MAX_VALUE)
            : null;
    in.refuseUnread("'" + operation.word() + "'");
    return change.keeping(keep == null ? null : keep.intValue());
  }

  private static ServiceChange ofClients(Operation operation, Fields in) {
    String network = in.text("network");
    String service = in.optionalText("service");
    ServiceChange change =
        operation == Operation.UNBLOCK
            ? ServiceChange.unblock(network, service)
            : ServiceChange.block(
                network,
                service,
                in.optionalNumber("deadline_seconds", 1, MAX_DEADLINE_SECONDS),
                in.flag("force"));
    in.refuseUnread("'" + operation.word() + "'");
    return change;
  }

  /** A switchover. */
  public static SwitchoverOrder switchover(Fields in) {
    in.refuseUnknown(SwitchoverOrder.class);
    boolean back = in.flag("back");
    var order =
        new SwitchoverOrder(
            in.text("instance"),
            back ? null : in.optionalText("to"),
            back,
            in.flag("force"),
            author(in));
    in.refuseUnread(back ? "a switchover with 'back'" : "a switchover");
    return order;
  }

  /** A drain of a director or a site. */
  public static DirectorOrder director(Fields in) {
    in.refuseUnknown(DirectorOrder.class);
    var order =
        new DirectorOrder(
            in.flag("back"),
            in.flag("force"),
            in.flag("waits"),
            in.flag("dry_run"),
            author(in),
            in.flag("survives_reboot"));
    in.refuseUnread("a drain");
    return order;
  }

  /** A configuration file that is offered. */
  public static Candidate candidate(Fields in) {
    return new Candidate(in.text("content"), in.text("name"));
  }
}
