package dev.sluice.http.handler;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.request.Operation;
import dev.sluice.api.request.Request;
import dev.sluice.api.request.Right;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** What is asked for by POST and by headers. */
class PostRequestParserTest {
  private static RouteMatch url(Operation order, String query) {
    return requireNonNull(
        RouteMatch.of(requireNonNull(order.route()).path(), QueryString.of(query)));
  }

  private static Request request(Operation order, String query, String body) {
    return PostRequestParser.request(url(order, query), body, null, "t");
  }

  private static Stream<Operation> changes() {
    return Stream.of(Operation.values())
        .filter(o -> o.permission() == Right.CHANGE && o.route() != null);
  }

  @ParameterizedTest
  @CsvSource({
    "'', false",
    "force, true",
    "force=, true",
    "force=1, true",
    "force=yes, true",
    "force=y, true",
    "force=On&, true",
    "force=false, false",
    "force=FALSE, false",
    "force=0, false",
    "force=No, false",
    "force=oFF, false"
  })
  void aSwitchIsOnUnlessItSaysOtherwise(String query, boolean on) {
    assertThat(request(Operation.RELOAD, query, ""))
        .isEqualTo(new Request.Reload(on, "token t", null));
  }

  @Test
  void aMistypedSwitchIsRefused() {
    assertThatThrownBy(() -> request(Operation.RELOAD, "force=flase", ""))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("'force' must be true or false, not 'flase'");
    assertThatThrownBy(() -> request(Operation.RELOAD, "force=%20", ""))
        .hasMessageContaining("must be true or false");
  }

  @Test
  void aChangeOutsideTheListIsShownWhereItBelongs() {
    assertThatThrownBy(() -> request(Operation.CHANGES, "", "{\"operation\":\"drain\"}"))
        .hasMessageContaining("'operation' belongs inside the list 'changes'");
  }

  @ParameterizedTest
  @MethodSource("changes")
  void everyRouteTakesADryRunAndAGeneration(Operation order) {
    String body = validBody(order);
    assertThat(conditions(PostRequestParser.request(url(order, "dry_run"), body, 7L, "t")))
        .isEqualTo("true 7");
    assertThat(conditions(request(order, "dry_run=off", body))).isEqualTo("false null");
    String inBody =
        body.replaceFirst("\\{", "{\"dry_run\":true,\"generation\":7,").replace(",}", "}");
    assertThat(conditions(request(order, "", inBody))).isEqualTo("true 7");
    assertThatThrownBy(() -> PostRequestParser.request(url(order, ""), inBody, 8L, "t"))
        .hasMessageContaining("If-Match names generation 8");
  }

  @ParameterizedTest
  @MethodSource("changes")
  void everyRouteRefusesWhatItWouldIgnore(Operation order) {
    String body = validBody(order);
    assertThatThrownBy(() -> request(order, "dry-run=1", body))
        .hasMessageContaining("unknown parameter 'dry-run'; did you mean 'dry_run'?");
    assertThatThrownBy(() -> request(order, "dry_run=1&dry_run=0", body))
        .hasMessageContaining("twice");
    assertThatThrownBy(() -> request(order, "", "{\"dryRun\":true}"))
        .hasMessageContaining("unknown field 'dryRun'; did you mean 'dry_run'?");
    assertThatThrownBy(() -> request(order, "", "dry_run=1")).hasMessageContaining("invalid JSON");
    assertThatThrownBy(() -> request(order, "", body + body)).hasMessageContaining("after the end");
    if (order != Operation.RELOAD) {
      assertThatThrownBy(() -> request(order, "force=1", body)).hasMessageContaining("'force'");
    }
  }

  private static String validBody(Operation order) {
    return switch (order) {
      case SITE -> "{\"name\":\"north\"}";
      case CHANGES -> "{\"changes\":[{\"operation\":\"reset\"}],\"by\":\"ann\"}";
      case SWITCHOVER -> "{\"instance\":\"web\"}";
      default -> "{}";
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
    assertThat(HttpResponseWriter.acceptsGzip(header)).isEqualTo(packed);
  }

  @Test
  void anEmptyNameInAQueryDoesNotSelectTheWholeService() {
    assertThatThrownBy(() -> url(Operation.WAIT, "service=web&real=").text("real"))
        .hasMessageContaining("'real' is empty");
  }
}
