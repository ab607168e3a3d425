package dev.sluice.http.access;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.request.Right;
import dev.sluice.api.token.Token;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AccessPolicyTest {
  private static final Token READER = new Token("reader", Token.Role.READ_ONLY, "", "");
  private static final Token ADMIN = new Token("admin", Token.Role.ADMIN, "", "");

  private static int status(ListenerExposure exposure, Right right, @Nullable Token token) {
    HttpError refusal = AccessPolicy.checkAccess(exposure, right, token);
    return refusal == null ? 200 : refusal.status();
  }

  @ParameterizedTest
  @CsvSource({
    "LOOPBACK, HEALTH, 200, 200, 200",
    "LOOPBACK, METRICS, 200, 200, 200",
    "LOOPBACK, STATUS, 200, 200, 200",
    "LOOPBACK, READ, 401, 200, 200",
    "LOOPBACK, READ_PRIVATE, 401, 200, 200",
    "LOOPBACK, CHANGE, 401, 403, 200",
    "TLS, HEALTH, 200, 200, 200",
    "TLS, METRICS, 401, 200, 200",
    "TLS, STATUS, 401, 200, 200",
    "TLS, READ, 401, 200, 200",
    "TLS, CHANGE, 401, 403, 200",
    "PLAIN, HEALTH, 200, 200, 200",
    "PLAIN, METRICS, 200, 200, 200",
    "PLAIN, STATUS, 403, 403, 403",
    "PLAIN, READ, 403, 403, 403",
    "PLAIN, CHANGE, 403, 403, 403"
  })
  void who(ListenerExposure exposure, Right right, int stranger, int reader, int admin) {
    assertThat(status(exposure, right, null)).isEqualTo(stranger);
    assertThat(status(exposure, right, READER)).isEqualTo(reader);
    assertThat(status(exposure, right, ADMIN)).isEqualTo(admin);
  }

  @Test
  void theTokenOfAHeader() {
    assertThat(AccessPolicy.bearerToken("Bearer a.b")).isEqualTo("a.b");
    assertThat(AccessPolicy.bearerToken("bearer  a.b ")).isEqualTo("a.b");
    assertThat(AccessPolicy.bearerToken("Basic a.b")).isNull();
    assertThat(AccessPolicy.bearerToken(null)).isNull();
  }
}
