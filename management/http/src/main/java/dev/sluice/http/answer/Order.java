package dev.sluice.http.answer;

import dev.sluice.api.input.ChangeReader;
import dev.sluice.api.input.Fields;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.request.Operation;
import dev.sluice.api.request.Parameter;
import dev.sluice.api.request.Request;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a POST. Every route that changes something takes {@code dry_run} and {@code If-Match}, and
 * refuses parameters and fields that it would ignore.
 */
final class Order {
  private Order() {}

  /**
   * The request to the daemon.
   *
   * @param ifMatch the generation in that header; null: any
   * @param token its name
   * @throws IllegalArgumentException the query or the body is refused; the message says why
   */
  static Request request(Arguments url, String body, @Nullable Long ifMatch, String token) {
    Stream<String> parameters = url.route().parameters().stream().map(Parameter::name);
    url.query().refuseUnknown(Stream.concat(Stream.of("dry_run"), parameters).toList());
    Fields in = Fields.parse(body.isBlank() ? "{}" : body);
    if (url.operation() == Operation.CHANGES) {
      ChangeReader.refuseBareChange(in);
    }
    in.refuseUnknown(fields(url));
    boolean dryRun = in.flag("dry_run") || url.query().flag("dry_run");
    Long inBody = ChangeReader.generation(in);
    if (ifMatch != null && inBody != null && !ifMatch.equals(inBody)) {
      throw in.error("If-Match names generation " + ifMatch + ", but the body names " + inBody);
    }
    Long generation = ifMatch == null ? inBody : ifMatch;
    String by = "token " + token;
    if (url.operation() != Operation.CHANGES) {
      return Request.Guarded.of(command(url, in, by), dryRun, generation);
    }
    ServiceChanges asked = ChangeReader.changes(in);
    if (asked.changes().isEmpty()) {
      throw in.error("'changes' is empty");
    }
    return new Request.ChangeServices(
        new ServiceChanges(asked.changes(), dryRun, generation, by, asked.local()));
  }

  private static List<String> fields(Arguments url) {
    Class<? extends Record> body = url.route().body();
    List<String> own = body == null ? url.operation().fields() : Fields.namesOf(body);
    return Stream.concat(own.stream(), Stream.of("dry_run", "generation")).distinct().toList();
  }

  /** A route needs a case here only if the fields of its body are not those of its question. */
  private static Request.Guardable command(Arguments url, Fields in, String by) {
    return switch (url.operation()) {
      case SWITCHOVER -> new Request.Switchover(ChangeReader.switchover(in).withAuthor(by));
      case DIRECTOR -> new Request.Director(drain(in, by));
      case SITE -> new Request.Site(in.text("name"), drain(in, by));
      case RELOAD -> new Request.Reload(in.flag("force") || url.flag("force"));
      default -> (Request.Guardable) url.operation().read(in.with("by", by));
    };
  }

  private static DirectorOrder drain(Fields in, String by) {
    boolean back = in.flag("back");
    return new DirectorOrder(
        back, in.flag("force"), in.flag("waits") || back, false, by, in.flag("survives_reboot"));
  }
}
