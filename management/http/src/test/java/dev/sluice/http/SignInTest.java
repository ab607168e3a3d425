package dev.sluice.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.sluice.api.Answer;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.token.Token;
import dev.sluice.http.access.SessionStore;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** A browser exchanges a token for a cookie. */
class SignInTest {
  private static final Pattern COOKIE = Pattern.compile("(?i)\r\nSet-Cookie: ([^;]+);([^\r]*)\r\n");

  private static String cookie(String answer) {
    var found = COOKIE.matcher(answer);
    assertThat(found.find()).as(answer).isTrue();
    assertThat(found.group(2)).isEqualTo(" Path=/; HttpOnly; SameSite=Strict");
    return "Cookie: other=1; " + found.group(1);
  }

  @Test
  void theCookieStandsForTheTokenUntilThatIsWithdrawn() throws Exception {
    try (var site = new Site()) {
      String shown = site.tokens.create("ann", Token.Role.READ_ONLY, Instant.now());
      assertThat(site.ask("GET", "/session")).contains("\"role\":\"none\"");
      assertThat(site.ask("GET", "/api/v1/diff")).startsWith("HTTP/1.1 401 ");
      String answer = site.post("/session", "{\"token\":\"" + shown + "\"}");
      assertThat(answer).startsWith("HTTP/1.1 200 ").contains("\"role\":\"read_only\"");
      String cookie = cookie(answer);
      assertThat(site.ask("GET", "/session", cookie)).contains("\"name\":\"ann\"");
      assertThat(site.ask("GET", "/api/v1/diff", cookie)).startsWith("HTTP/1.1 200 ");

      assertThat(site.tokens.revoke("ann")).isTrue();
      assertThat(site.ask("GET", "/api/v1/diff", cookie)).startsWith("HTTP/1.1 401 ");
    }
  }

  @Test
  void signingOutEndsIt() throws Exception {
    try (var site = new Site()) {
      String shown = site.tokens.create("ann", Token.Role.READ_ONLY, Instant.now());
      String cookie = cookie(site.post("/session", "{\"token\":\"" + shown + "\"}"));
      assertThat(site.ask("DELETE", "/session", cookie)).contains("Max-Age=0");
      assertThat(site.ask("GET", "/api/v1/diff", cookie)).startsWith("HTTP/1.1 401 ");
    }
  }

  @Test
  void oneTokensSignInsEndOnlyItsOwnSessions() {
    var sessions = new SessionStore();
    Instant now = Instant.EPOCH;
    var ann = new Token("ann", Token.Role.ADMIN, "1", "");
    var script = new Token("script", Token.Role.READ_ONLY, "2", "");
    String anns = sessions.begin(ann, now);
    String first = sessions.begin(script, now);
    for (int i = 0; i < 1000; i++) {
      String _ = sessions.begin(script, now);
    }
    assertThat(sessions.token(anns, now)).isEqualTo(ann);
    assertThat(sessions.token(first, now)).isNull();
  }

  @Test
  void whatIsNoTokenOpensNothing() throws Exception {
    try (var site = new Site()) {
      for (String body : List.of("", "{}", "[]", "{\"token\":\"ann.guess\"}", "{\"token\":7}")) {
        assertThat(site.post("/session", body)).startsWith("HTTP/1.1 403 ");
      }
      assertThat(site.post("/session", "{\"tokn\":\"a\"}")).contains("did you mean 'token'?");
      assertThat(site.ask("DELETE", "/session?all=1")).startsWith("HTTP/1.1 400 ");
      assertThat(site.ask("PUT", "/session")).startsWith("HTTP/1.1 405 ");
    }
  }

  @Test
  void anOrderHasToComeFromThisVeryPage() throws Exception {
    var taken =
        new ReloadAnswer(
            ReloadOutcome.IN_FORCE,
            "/a.conf",
            3,
            0,
            0,
            List.of(),
            null,
            List.of(),
            List.of(),
            List.of(),
            null,
            null);
    try (var site = new Site((_, _) -> Answer.of(taken))) {
      String shown = site.tokens.create("ann", Token.Role.ADMIN, Instant.now());
      String cookie = cookie(site.post("/session", "{\"token\":\"" + shown + "\"}"));
      String path = "/api/v1/reload";
      String here = "http://127.0.0.1:";
      assertThat(site.ask("POST", path, cookie)).startsWith("HTTP/1.1 403 ");
      assertThat(site.ask("POST", path, cookie, "Origin: " + here + (site.port + 1)))
          .startsWith("HTTP/1.1 403 ");
      assertThat(site.ask("POST", path, cookie, "Origin: " + here + site.port))
          .startsWith("HTTP/1.1 200 ");
    }
  }

  @Test
  void tunnelsToSeveralDirectorsHaveACookieEach() throws Exception {
    try (var site = new Site()) {
      String shown = site.tokens.create("ann", Token.Role.READ_ONLY, Instant.now());
      String body = "{\"token\":\"" + shown + "\"}";
      String host = "Host: 127.0.0.1:7001";
      String cookie =
          cookie(
              site.send(
                  "POST /session HTTP/1.1\r\nConnection: close\r\n%s\r\nContent-Length: %d\r\n\r\n%s"
                      .formatted(host, body.length(), body)));
      assertThat(cookie).contains("sluice-7001=");
      assertThat(site.ask("GET", "/session", cookie, host)).contains("\"name\":\"ann\"");
      assertThat(site.ask("GET", "/session", cookie, "Host: 127.0.0.1:7002"))
          .contains("\"role\":\"none\"");
      assertThat(site.ask("HEAD", "/session")).startsWith("HTTP/1.1 200 ");
    }
  }

  @Test
  void aBrowserThatHasThePageGetsItOnce() throws Exception {
    try (var site = new Site()) {
      String page = site.ask("GET", "/");
      assumeThat(page).startsWith("HTTP/1.1 200 ");
      var tag = Pattern.compile("(?i)\r\nETag: W/(\"[0-9a-f]+\")\r\n").matcher(page);
      assertThat(tag.find()).as(page).isTrue();
      for (String known :
          List.of(tag.group(1), "W/" + tag.group(1), "\"a\", " + tag.group(1), "*")) {
        assertThat(site.ask("GET", "/", "If-None-Match: " + known))
            .startsWith("HTTP/1.1 304 ")
            .contains("Vary: Accept-Encoding");
      }
      assertThat(site.ask("GET", "/", "If-None-Match: \"a\"")).startsWith("HTTP/1.1 200 ");
    }
  }

  @Test
  void thePageSaysWhereItIsMissing() throws Exception {
    try (var site = new Site()) {
      String page = site.ask("GET", "/");
      assertThat(page)
          .satisfiesAnyOf(
              p -> assertThat(p).startsWith("HTTP/1.1 200 ").contains("default-src 'none'"),
              p -> assertThat(p).startsWith("HTTP/1.1 404 ").contains("./dev build"));
    }
  }
}
