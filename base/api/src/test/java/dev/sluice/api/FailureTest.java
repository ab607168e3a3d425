package dev.sluice.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Commands and daemons of different versions recognize each other's failures. */
class FailureTest {
  private static Failure read(String json) {
    return ApiJson.from(Failure.class, json);
  }

  @Test
  void theCodeDecidesWhateverTheTextSays() {
    assertThat(read("{\"error\":\"reworded\",\"code\":\"not_found\"}").isNotFound()).isTrue();
    assertThat(read("{\"error\":\"the daemon has no x\",\"code\":\"of_tomorrow\"}").isNotFound())
        .isFalse();
  }

  @Test
  void theFirstWordsDecideForAnOlderDaemon() {
    assertThat(read("{\"error\":\"the daemon has no service 'a'\"}").isNotFound()).isTrue();
    assertThat(read("{\"error\":\"the daemon knows no request 'a'\"}").isUnknownRequest()).isTrue();
    assertThat(read("{\"error\":\"there is no vrrp_instance 'a'\"}").isUnknownInstance()).isTrue();
    assertThat(read("{\"error\":\"the active generation is 2\"}").isConflict()).isTrue();
    assertThat(read("{\"error\":\"the daemon stops\"}").isNotFound()).isFalse();
  }

  @Test
  void olderCommandsStillFindTheirWordsInTheFirstField() {
    assertThat(ApiJson.toJson(Failure.unknownRequest("'a'")))
        .isEqualTo("{\"error\":\"the daemon knows no request 'a'\",\"code\":\"unknown_request\"}");
    assertThat(Failure.notFound("service 'a'").error()).isEqualTo("the daemon has no service 'a'");
    assertThat(Failure.unknownInstance("'a'").error()).isEqualTo("there is no vrrp_instance 'a'");
    assertThat(Failure.conflict(2, 1).error()).startsWith("the active generation is 2");
  }
}
