package dev.sluice.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.Answer;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.token.Token;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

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
      String admin =
          "Authorization: Bearer " + site.tokens.create("ann", Token.Role.ADMIN, Instant.now());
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
}
