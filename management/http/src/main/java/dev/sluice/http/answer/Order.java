package dev.sluice.http.answer;

import dev.sluice.api.input.ChangeReader;
import dev.sluice.api.input.Fields;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.SiteOrder;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.request.Request;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The routes that change something, by POST. Each takes {@code dry_run} and {@code If-Match}, and
 * refuses parameters and fields that it would ignore.
 */
enum Order {
  CHANGES("/api/v1/changes", Fields.namesOf(ServiceChanges.class)),
  SWITCHOVER("/api/v1/switchover", Fields.namesOf(SwitchoverOrder.class)),
  DIRECTOR("/api/v1/director", Fields.namesOf(DirectorOrder.class)),
  SITE("/api/v1/site", Fields.namesOf(SiteOrder.class)),
  RELOAD("/api/v1/reload", List.of("force")),
  ROLLBACK("/api/v1/rollback", List.of());

  private final String path;

  @SuppressWarnings("ImmutableEnumChecker") // an unmodifiable list
  private final List<String> fields;

  Order(String path, List<String> own) {
    var all = new ArrayList<>(own);
    all.addAll(List.of("dry_run", "generation"));
    this.path = path;
    this.fields = all.stream().distinct().toList();
  }

  /** The route of a path; null: it changes nothing, or does not exist. */
  static @Nullable Order at(String path) {
    for (Order order : values()) {
      if (order.path.equals(path)) {
        return order;
      }
    }
    return null;
  }

  /** The query parameters of this route. */
  List<String> parameters() {
    return this == RELOAD ? List.of("dry_run", "force") : List.of("dry_run");
  }

  /**
   * The request to the daemon.
   *
   * @param ifMatch the generation in that header; null: any
   * @param token its name
   * @throws IllegalArgumentException the query or the body is refused; the message says why
   */
  Request request(Query query, String body, @Nullable Long ifMatch, String token) {
    query.refuseUnknown(parameters());
    Fields in = Fields.parse(body.isBlank() ? "{}" : body);
    if (this == CHANGES) {
      ChangeReader.refuseBareChange(in);
    }
    in.refuseUnknown(fields);
    boolean dryRun = in.flag("dry_run") || query.flag("dry_run");
    Long inBody = ChangeReader.generation(in);
    if (ifMatch != null && inBody != null && !ifMatch.equals(inBody)) {
      throw in.error("If-Match names generation " + ifMatch + ", but the body names " + inBody);
    }
    Long generation = ifMatch == null ? inBody : ifMatch;
    return switch (this) {
      case CHANGES -> {
        ServiceChanges asked = ChangeReader.changes(in);
        if (asked.changes().isEmpty()) {
          throw in.error("'changes' is empty");
        }
        yield new Request.ChangeServices(
            new ServiceChanges(
                asked.changes(), dryRun, generation, "token " + token, asked.local()));
      }
      case SWITCHOVER ->
          Request.Guarded.of(
              new Request.Switchover(ChangeReader.switchover(in).withAuthor("token " + token)),
              dryRun,
              generation);
      case DIRECTOR ->
          Request.Guarded.of(new Request.Director(drain(in, token)), dryRun, generation);
      case SITE ->
          Request.Guarded.of(
              new Request.Site(in.text("name"), drain(in, token)), dryRun, generation);
      case RELOAD ->
          Request.Guarded.of(
              new Request.Reload(in.flag("force") || query.flag("force")), dryRun, generation);
      case ROLLBACK -> Request.Guarded.of(new Request.Restore(), dryRun, generation);
    };
  }

  private static DirectorOrder drain(Fields in, String token) {
    boolean back = in.flag("back");
    return new DirectorOrder(
        back, in.flag("force"), in.flag("waits") || back, false, "token " + token);
  }
}
