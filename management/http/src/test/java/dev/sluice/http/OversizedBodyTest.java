package dev.sluice.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.token.Token;
import dev.sluice.linux.testing.CappedJvm;
import java.time.Instant;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Large bodies from many clients at once, in a small heap. */
@Tag("rest")
class OversizedBodyTest {
  @Test
  void eachIsRefusedAndTheServerStaysUsable() throws Exception {
    assertThat(CappedJvm.run(256, Attempts.class).lines())
        .filteredOn(line -> line.startsWith("HTTP/"))
        .containsOnly("HTTP/1.1 400", "HTTP/1.1 413", "HTTP/1.1 200");
  }

  static final class Attempts {
    public static void main(String[] arguments) throws Exception {
      try (var site = new Site();
          var clients = Executors.newFixedThreadPool(20)) {
        String token =
            "Authorization: Bearer " + site.tokens.create("t", Token.Role.ADMIN, Instant.now());
        String values = "{\"changes\":[" + "1,".repeat(500_000) + "1]}";
        Callable<String> post = () -> site.post("/api/v1/changes", values, token);
        for (Future<String> answer : clients.invokeAll(Collections.nCopies(20, post))) {
          printStatus(answer.get());
        }
        printStatus(site.post("/api/v1/changes", " ".repeat((1 << 20) + 1), token));
        printStatus(site.ask("GET", "/metrics", token));
      }
    }

    private static void printStatus(String answer) {
      System.out.println(answer.substring(0, "HTTP/1.1 200".length()));
    }
  }
}
