package dev.sluice.api.token;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.RuntimeDir;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokenStoreTest {
  private static final Instant NOW = Instant.parse("2026-12-22T03:00:00.5Z");

  @TempDir Path folder;
  private TokenStore tokens;

  @BeforeEach
  void place() {
    tokens = new TokenStore(new RuntimeDir(folder.resolve("run"), folder.resolve("state")));
  }

  @Test
  void anIssuedTokenAuthenticates() throws Exception {
    String shown = tokens.create("grafana", Token.Role.READ_ONLY, NOW);
    assertThat(shown).matches("grafana\\.[A-Za-z0-9_-]{43}");
    assertThat(tokens.find(shown))
        .extracting(Token::name, Token::role, Token::made)
        .containsExactly("grafana", Token.Role.READ_ONLY, "2026-12-22T03:00:00Z");
    assertThat(tokens.list()).singleElement().extracting(Token::name).isEqualTo("grafana");
  }

  @Test
  void otherTokensAreRejected() throws Exception {
    String shown = tokens.create("grafana", Token.Role.ADMIN, NOW);
    for (String other :
        new String[] {
          "",
          ".",
          "grafana",
          "grafana.",
          shown + "x",
          "../tokens/" + shown,
          "x" + shown,
          "none." + shown.substring(8),
          shown.substring(0, shown.length() - 1)
        }) {
      assertThat(tokens.find(other)).as(other).isNull();
    }
    Files.writeString(folder.resolve("state/tokens/empty"), "");
    assertThat(tokens.find("empty.x")).isNull();
    assertThat(tokens.list()).hasSize(1);
  }

  @Test
  void aRevokedTokenIsRejectedAtOnce() throws Exception {
    String shown = tokens.create("grafana", Token.Role.READ_ONLY, NOW);
    assertThat(tokens.revoke("grafana")).isTrue();
    assertThat(tokens.find(shown)).isNull();
    assertThat(tokens.revoke("grafana")).isFalse();
    assertThat(tokens.list()).isEmpty();
  }

  @Test
  void aNameIsGivenOnce() throws Exception {
    String shown = tokens.create("grafana", Token.Role.READ_ONLY, NOW);
    assertThatThrownBy(() -> tokens.create("grafana", Token.Role.ADMIN, NOW))
        .isInstanceOf(FileAlreadyExistsException.class);
    assertThat(tokens.find(shown)).isNotNull();
  }

  @Test
  void theSecretIsNowhereAndTheFileIsOurs() throws Exception {
    String shown = tokens.create("grafana", Token.Role.READ_ONLY, NOW);
    Path file = folder.resolve("state/tokens/grafana");
    assertThat(Files.readString(file)).doesNotContain(shown.substring("grafana.".length()));
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThat(folder.resolve("state/tokens")).isDirectoryContaining(p -> p.equals(file));
    try (var files = Files.list(folder.resolve("state/tokens"))) {
      assertThat(files).hasSize(1);
    }
  }

  /** A pipe without a writer blocks its reader, as a hung disk does. */
  @Test
  @Tag("rest")
  void aKnownTokenStaysValidWhileTheDiskHangs() throws Exception {
    String shown = tokens.create("grafana", Token.Role.READ_ONLY, NOW);
    tokens.verify();
    Path file = folder.resolve("state/tokens/grafana");
    Files.delete(file);
    assertThat(new ProcessBuilder("mkfifo", file.toString()).start().waitFor()).isZero();
    try {
      assertThat(tokens.find(shown)).isNotNull();
      assertThat(tokens.find(shown + "x")).isNull();
      assertThatThrownBy(() -> tokens.find("other.secret")).hasMessageContaining("does not answer");
    } finally {
      Files.writeString(file, "");
    }
  }
}
