package dev.sluice.api.request;

import dev.sluice.api.Api;
import dev.sluice.api.input.ChangeReader;
import dev.sluice.api.input.Fields;
import dev.sluice.api.input.Names;
import java.lang.reflect.RecordComponent;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A request as one line of JSON on the control socket: its verb, and the components of its record.
 *
 * @param network the namespace that the daemon must be in, by the kernel's word; null: any
 */
public record RequestLine(Request request, @Nullable String network) {
  /**
   * The fields that every line may have: early releases send them all, with null or false where
   * they do not use them. A new operation adds none here. Releases up to b0b6032a ignore {@code
   * dry_run} and {@code generation}, and run the command.
   */
  private static final List<String> COMMON_FIELDS =
      List.of(
          "verb",
          "network",
          "name",
          "words",
          "service",
          "changes",
          "trace",
          "force",
          "events",
          "services",
          "switchover",
          "kind",
          "candidate",
          "seconds",
          "which",
          "director",
          "since",
          "servers",
          "probes",
          "dry_run",
          "generation");

  /** The line. Unused fields are left out, because an older daemon refuses unknown ones. */
  public String toJson() {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    for (String name : COMMON_FIELDS) {
      fields.put(name, null);
    }
    fields.put("verb", request.verb());
    fields.put("network", network);
    fields.put("force", false);
    if (request instanceof Request.Guarded guarded) {
      putComponents(guarded.command(), fields);
      fields.put("dry_run", guarded.dryRun());
      fields.put("generation", guarded.generation());
    } else {
      putComponents(request, fields);
    }
    return Api.requestJson(fields);
  }

  private static void putComponents(Request question, Map<String, @Nullable Object> fields) {
    for (RecordComponent component : question.getClass().getRecordComponents()) {
      try {
        fields.put(Fields.nameOf(component), component.getAccessor().invoke(question));
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException("cannot read " + component, e);
      }
    }
  }

  /**
   * Reads a line. A request that changes something is refused if it has a field that is unknown or
   * would be ignored. A query may have unknown fields, so that a newer command can read from an
   * older daemon.
   *
   * @throws IllegalArgumentException it is refused; the message says why
   */
  public static RequestLine read(String line) {
    Fields in = parse(line);
    if (!in.has("verb")) {
      in.refuseUnknown(COMMON_FIELDS);
    }
    String verb = in.text("verb");
    String network = in.optionalText("network");
    // Release 0.1.0~845 offers to read its answer in chunks, and copes if the daemon declines.
    boolean _ = in.flag("chunked");
    Operation operation = Operation.named(verb);
    if (operation == null) {
      throw new UnknownRequestException(
          Names.quoted(verb)
              + ": it knows 'status', 'metrics', 'ipvs-table', 'reload', 'stop' and others");
    }
    return new RequestLine(
        operation.right() == Right.CHANGE ? change(operation, in) : operation.read(in), network);
  }

  private static Fields parse(String line) {
    try {
      return Fields.parse(line);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "not a request: expected one line of JSON such as {\"verb\":\"status\"}: "
              + e.getMessage(),
          e);
    }
  }

  private static Request change(Operation operation, Fields in) {
    in.refuseUnknown(
        Stream.concat(COMMON_FIELDS.stream(), operation.fields().stream()).distinct().toList());
    Request request = operation.read(in);
    // On the socket, a drain has its dry run inside the field 'director'.
    boolean drain = operation == Operation.DIRECTOR || operation == Operation.SITE;
    if (request instanceof Request.Guardable command && !drain) {
      request = Request.Guarded.of(command, in.flag("dry_run"), ChangeReader.generation(in));
    }
    in.refuseUnread("'" + operation.verb() + "'");
    return request;
  }
}
