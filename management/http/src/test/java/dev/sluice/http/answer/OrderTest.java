package dev.sluice.http.answer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.request.Request;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** What is asked for by POST and by headers. */
class OrderTest {
  private static Request request(Order order, String query, String body) {
    return order.request(Query.of(query), body, null, "t");
  }

  @ParameterizedTest
  @CsvSource({
    "'', false",
    "force, true",
    "force=, true",
    "force=1, true",
    "force=yes, true",
    "force=please&, true",
    "force=false, false",
    "force=FALSE, false",
    "force=0, false",
    "force=No, false",
    "force=oFF, false"
  })
  void aSwitchIsOnUnlessItSaysOtherwise(String query, boolean on) {
    assertThat(request(Order.RELOAD, query, "")).isEqualTo(new Request.Reload(on));
  }

  @Test
  void aChangeOutsideTheListIsShownWhereItBelongs() {
    assertThatThrownBy(() -> request(Order.CHANGES, "", "{\"operation\":\"drain\"}"))
        .hasMessageContaining("'operation' belongs inside the list 'changes'");
  }

  @ParameterizedTest
  @EnumSource
  void everyRouteTakesADryRunAndAGeneration(Order order) {
    String body = validBody(order);
    assertThat(conditions(order.request(Query.of("dry_run"), body, 7L, "t"))).isEqualTo("true 7");
    assertThat(conditions(request(order, "dry_run=off", body))).isEqualTo("false null");
    String inBody =
        body.replaceFirst("\\{", "{\"dry_run\":true,\"generation\":7,").replace(",}", "}");
    assertThat(conditions(request(order, "", inBody))).isEqualTo("true 7");
    assertThatThrownBy(() -> order.request(Query.of(null), inBody, 8L, "t"))
        .hasMessageContaining("If-Match names generation 8");
  }

  @ParameterizedTest
  @EnumSource
  void everyRouteRefusesWhatItWouldIgnore(Order order) {
    String body = validBody(order);
    assertThatThrownBy(() -> request(order, "dry-run=1", body))
        .hasMessageContaining("unknown parameter 'dry-run'; did you mean 'dry_run'?");
    assertThatThrownBy(() -> request(order, "dry_run=1&dry_run=0", body))
        .hasMessageContaining("twice");
    assertThatThrownBy(() -> request(order, "", "{\"dryRun\":true}"))
        .hasMessageContaining("unknown field 'dryRun'; did you mean 'dry_run'?");
    assertThatThrownBy(() -> request(order, "", "dry_run=1")).hasMessageContaining("invalid JSON");
    assertThatThrownBy(() -> request(order, "", body + body)).hasMessageContaining("after the end");
    if (order != Order.RELOAD) {
      assertThatThrownBy(() -> request(order, "force=1", body)).hasMessageContaining("'force'");
    }
  }

  private static String validBody(Order order) {
    return switch (order) {
      case DIRECTOR -> "{}";
      case SITE -> "{\"name\":\"north\"}";
      case CHANGES -> "{\"changes\":[{\"operation\":\"reset\"}],\"by\":\"ann\"}";
      case SWITCHOVER -> "{\"instance\":\"web\"}";
      case RELOAD, ROLLBACK -> "{}";
    };
  }

  private static String conditions(Request request) {
    return switch (request) {
      case Request.ChangeServices(var changes) -> changes.dryRun() + " " + changes.generation();
      case Request.Guarded guarded -> guarded.dryRun() + " " + guarded.generation();
      default -> "false null";
    };
  }

  @ParameterizedTest
  @CsvSource({
    "'gzip, deflate, br', true",
    "'deflate', false",
    "'gzip;q=0.5', true",
    "'gzip;q=0', false",
    "'gzip; q=0.000, identity', false",
    ", false"
  })
  void gzipIsForThoseWhoTakeIt(String header, boolean packed) {
    assertThat(Reply.takesGzip(header)).isEqualTo(packed);
  }
}
