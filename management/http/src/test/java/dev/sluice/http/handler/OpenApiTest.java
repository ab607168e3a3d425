package dev.sluice.http.handler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.http.Site;
import io.avaje.jsonb.Jsonb;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/** The description that the daemon hands out is that of its records; a flag writes it again. */
class OpenApiTest {
  private static final String FILE =
      "management/http/src/main/resources/dev/sluice/http/handler/openapi.json";

  private static Path root() {
    String root = System.getProperty("sluice.root");
    Assumptions.assumeTrue(root != null, "sluice.root is not set");
    return Path.of(String.valueOf(root));
  }

  @Test
  void theDocumentIsCurrent() throws IOException {
    String now =
        Jsonb.builder()
                .serializeNulls(true)
                .build()
                .type(Object.class)
                .toJsonPretty(OpenApiDocument.of(root()))
            + "\n";
    assertCurrent(FILE, now);
  }

  @Test
  void theDashboardsTypesAreCurrent() throws IOException {
    assertCurrent(
        "management/http/src/main/web/api.d.ts", TypeScriptTypes.of(OpenApiDocument.of(root())));
  }

  private static void assertCurrent(String name, String now) throws IOException {
    Path file = root().resolve(name);
    if (Boolean.getBoolean("sluice.golden.update")) {
      Files.writeString(file, now);
    }
    assertThat(Files.readString(file))
        .as("run the test with -Dsluice.golden.update=true")
        .isEqualTo(now);
  }

  @Test
  void operationsHaveIdsAndDeclareTheTokensThatTheServerDemands() throws IOException {
    var ids = new ArrayList<Object>();
    try (var site = new Site()) {
      for (var path :
          ((Map<?, ?>) Objects.requireNonNull(OpenApiDocument.of(root()).get("paths")))
              .entrySet()) {
        String real = path.getKey().toString().replace("{kind}", "vip").replace("{name}", "a");
        for (var method : ((Map<?, ?>) path.getValue()).entrySet()) {
          var operation = (Map<?, ?>) method.getValue();
          ids.add(operation.get("operationId"));
          String answer = site.ask(method.getKey().toString().toUpperCase(Locale.ROOT), real);
          assertThat(List.of(Map.of("token", List.of())).equals(operation.get("security")))
              .as("%s %s requires a token", method.getKey(), real)
              .isEqualTo(answer.startsWith("HTTP/1.1 401 "));
        }
      }
    }
    assertThat(ids).doesNotContainNull().doesNotHaveDuplicates();
  }

  @Test
  void everyPathIsAnswered() {
    if (OpenApiDocument.of(root()).get("paths") instanceof Map<?, ?> paths) {
      for (Object path : paths.keySet()) {
        String real = String.valueOf(path).replace("{kind}", "vip").replace("{name}", "192.0.2.10");
        boolean answered =
            RouteMatch.of(real, QueryString.of(null)) != null
                || real.equals(RequestAuthenticator.PATH);
        assertThat(answered).as(real).isTrue();
      }
    }
  }
}
