package dev.sluice.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.Answer;
import dev.sluice.api.ApiJson;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.token.Token;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommandReceiptsTest {
  private static final String PATH = "/api/v1/changes";
  private static final String DRAIN = "{\"changes\":[{\"operation\":\"drain\",\"real\":\"web1\"}]}";
  private static final String KEY = "Idempotency-Key: one";
  private static final String REPLAY = "Replay-Only: 1";

  private final AtomicLong executions = new AtomicLong();

  private Answer execute() {
    long generation = executions.incrementAndGet();
    return Answer.of(new ServiceChangesAnswer(generation, false, null, false, List.of(), null));
  }

  @Test
  void aKeyIsExecutedOnceAndKeepsItsAnswer() throws IOException {
    try (var site = new Site((_, _) -> execute())) {
      String admin = admin(site, "ann");
      assertThat(site.post(PATH, DRAIN, admin, KEY, REPLAY)).startsWith("HTTP/1.1 404 ");
      assertThat(site.post(PATH, DRAIN, admin, REPLAY)).startsWith("HTTP/1.1 400 ");
      assertThat(executions).hasValue(0);
      assertThat(site.post(PATH, DRAIN, admin, KEY)).contains("\"generation\":1,");
      assertThat(site.post(PATH, DRAIN, admin, KEY)).contains("\"generation\":1,");
      assertThat(site.post(PATH, DRAIN, admin, KEY, REPLAY)).contains("\"generation\":1,");
      assertThat(site.post(PATH, DRAIN.replace("web1", "web2"), admin, KEY))
          .startsWith("HTTP/1.1 422 ");
      assertThat(site.post(PATH, DRAIN, KEY, REPLAY)).startsWith("HTTP/1.1 401 ");
      assertThat(site.post(PATH, DRAIN, admin)).contains("\"generation\":2,");
    }
  }

  private static String admin(Site site, String name) throws IOException {
    return "Authorization: Bearer " + site.tokens.create(name, Token.Role.ADMIN, Instant.now());
  }

  @Test
  void anotherTokenNeitherReadsNorRepeatsAnOrder() throws IOException {
    try (var site = new Site((_, _) -> execute())) {
      String ann = admin(site, "ann");
      assertThat(site.post(PATH, DRAIN, ann, KEY, "Replay-Only: 0")).startsWith("HTTP/1.1 400 ");
      assertThat(site.post(PATH, DRAIN, ann, KEY)).startsWith("HTTP/1.1 200 ");
      site.tokens.revoke("ann");
      for (String other : List.of(admin(site, "bob"), admin(site, "ann"))) {
        assertThat(site.post(PATH, DRAIN, other, KEY)).startsWith("HTTP/1.1 422 ");
        assertThat(site.post(PATH, DRAIN, other, KEY, REPLAY)).startsWith("HTTP/1.1 422 ");
      }
      assertThat(executions).hasValue(1);
    }
  }

  @ParameterizedTest
  @CsvSource({"256, 0", "5, 1000000"})
  void aForgottenOrderIsNotSaidToBeMissing(int laterOrders, int padding) throws IOException {
    try (var site = new Site((_, _) -> execute())) {
      String ann = admin(site, "ann");
      assertThat(site.post(PATH, DRAIN, ann, KEY)).startsWith("HTTP/1.1 200 ");
      for (int i = 0; i < laterOrders; i++) {
        assertThat(site.post(PATH, DRAIN + " ".repeat(padding), ann, "Idempotency-Key: " + i))
            .startsWith("HTTP/1.1 200 ");
      }
      assertThat(site.post(PATH, DRAIN, ann, KEY, REPLAY)).startsWith("HTTP/1.1 410 ");
      assertThat(site.post(PATH, DRAIN, ann, "Idempotency-Key: new", REPLAY))
          .startsWith("HTTP/1.1 404 ");
    }
  }

  @Test
  void aRefusedReloadListsItsNewErrors() throws IOException {
    var refused =
        ApiJson.from(
            ReloadAnswer.class,
            """
            {"result":"refused","config_file":"f","changes":[],"file_faults":[],
            "reason":"wieght is unknown","new_errors":["wieght is unknown","wrrr is invalid"]}
            """);
    try (var site = new Site((_, _) -> Answer.of(refused))) {
      assertThat(site.post("/api/v1/reload", "{}", admin(site, "ann")))
          .contains(
              "\"wieght is unknown; new error: wieght is unknown; new error: wrrr is invalid\"");
    }
  }
}
