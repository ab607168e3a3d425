package dev.sluice.http.handler;

import dev.sluice.api.input.ChangeRequestParser;
import dev.sluice.api.input.RequestFields;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.request.Operation;
import dev.sluice.api.request.Parameter;
import dev.sluice.api.request.Request;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Parses the query and the JSON body of a POST into a command for the daemon. {@link
 * ApiRequestHandler} calls it after the client has been authorized.
 *
 * <p>Every route that changes something accepts {@code dry_run} and {@code If-Match}, and refuses
 * parameters and fields that it would ignore. The author of the command is always the client's
 * token.
 */
final class PostRequestParser {
  private PostRequestParser() {}

  /**
   * Builds the request for the daemon.
   *
   * @param ifMatch the generation in the {@code If-Match} header, or null for any
   * @param token the name of the client's token
   * @throws IllegalArgumentException if the query or the body is invalid; the message says why
   */
  static Request request(RouteMatch url, String body, @Nullable Long ifMatch, String token) {
    Stream<String> parameters = url.route().parameters().stream().map(Parameter::name);
    url.query().refuseUnknown(Stream.concat(Stream.of("dry_run"), parameters).toList());
    RequestFields in = RequestFields.parse(body.isBlank() ? "{}" : body);
    if (url.operation() == Operation.CHANGES) {
      ChangeRequestParser.refuseBareChange(in);
    }
    in.refuseUnknown(fields(url));
    boolean dryRun = in.flag("dry_run") || url.query().flag("dry_run");
    Long inBody = ChangeRequestParser.generation(in);
    if (ifMatch != null && inBody != null && !ifMatch.equals(inBody)) {
      throw in.error("If-Match names generation " + ifMatch + ", but the body names " + inBody);
    }
    Long generation = ifMatch == null ? inBody : ifMatch;
    String by = "token " + token;
    if (url.operation() != Operation.CHANGES) {
      return Request.Guarded.of(command(url, in, by), dryRun, generation);
    }
    ServiceChanges parsed = ChangeRequestParser.changes(in);
    if (parsed.changes().isEmpty()) {
      throw in.error("'changes' is empty");
    }
    return new Request.ChangeServices(
        new ServiceChanges(parsed.changes(), dryRun, generation, by, parsed.local()));
  }

  private static List<String> fields(RouteMatch url) {
    Class<? extends Record> body = url.route().body();
    List<String> declared = body == null ? url.operation().fields() : RequestFields.namesOf(body);
    return Stream.concat(declared.stream(), Stream.of("dry_run", "generation")).distinct().toList();
  }

  /**
   * Builds a command. A route needs a case here only if the fields of its body differ from those of
   * its request record.
   */
  private static Request.Guardable command(RouteMatch url, RequestFields in, String by) {
    return switch (url.operation()) {
      case SWITCHOVER -> new Request.Switchover(ChangeRequestParser.switchover(in).withAuthor(by));
      case DIRECTOR -> new Request.Director(drain(in, by));
      case SITE -> new Request.Site(in.name("name"), drain(in, by));
      case RELOAD -> new Request.Reload(in.flag("force") || url.flag("force"), by, basis(url, in));
      case RESTORE -> new Request.Restore(by, basis(url, in));
      default -> (Request.Guardable) url.operation().read(in.with("by", by));
    };
  }

  private static @Nullable String basis(RouteMatch url, RequestFields in) {
    String inQuery = url.query().text("basis");
    if (inQuery != null && in.has("basis")) {
      throw in.error("'basis' is both in the query and in the body");
    }
    return inQuery != null ? inQuery : in.optionalText("basis");
  }

  private static DirectorOrder drain(RequestFields in, String by) {
    boolean back = in.flag("back");
    return new DirectorOrder(
        back, in.flag("force"), in.flag("waits") || back, false, by, in.flag("survives_reboot"));
  }
}
