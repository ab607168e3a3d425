package dev.sluice.cli.evidence;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MaskingTest {
  private final TextMasker text =
      new TextMasker(
          Set.of(
              "is", "down", "monitor", "health", "pass", "weight", "dev", "tcp", "auth", "type"));

  private String masked(String file) {
    return String.join(
        "\n", new ConfigMasker(List.of(file), text, "/opt/probe"::equals).mask(file));
  }

  @Test
  void harmlessLinesStayAndKeepTheirNumbers() {
    String file =
        """
        $VIP=192.0.2.10

        vrrp_instance Zebra_1 {
          @lb1 priority 150
          virtual_ipaddress {
            2001:db8::10/64 dev bond7
            $VIP
          }
          track_script
          {
            chk_x9 weight -20
          }
        }
        vrrp_script chk_x9 {
          script /opt/probe
        }\
        """;
    assertThat(masked(file.replace("\n\n", "\n# a comment\n"))).isEqualTo(file);
    assertThat(text.mask("Zebra_1 is down, bond7")).isEqualTo("Zebra_1 is down, bond7");
  }

  /** The secrets are a number and a word of the program, which only their place can give away. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "auth_pass %s",
        "authentication { auth_type PASS auth_pass %s }",
        "auth_pass \"a #%s\"",
        "pasword=%s",
        "unheard_of %s",
        "%s",
        "$PW=%s",
        "$PW=\\\n%s",
        "$KEYWORD=auth_pass\n$KEYWORD %s",
        "~LST(PW, %s) auth_pass $PW",
        "weight 1 # %s",
        "! %s",
        "send \"AUTH %s\"",
        "contains %s",
        "regex %s",
        "json_match $.key %s",
        "header \"X-Key: %s\"",
        "path /health?key=%s",
        "proxy http://me:%s@192.0.2.1/",
        "script \"/opt/probe --pin %s\"",
        "notify_master /opt/probe %s"
      })
  void noPlaceShowsItsSecret(String line) {
    for (String secret : List.of("73915", "monitor")) {
      assertThat(masked(line.replace("%s", secret))).doesNotContain(secret);
    }
  }

  @Test
  void aMaskedValueIsMaskedInTheLogEvenIfItLooksHarmless() {
    String _ = masked("auth_pass 73915\nscript \"/opt/probe --user=monitor\"\n# down");
    assertThat(text.mask("/opt/probe is down: 73915 (monitor) 739150"))
        .isEqualTo("/opt/probe is down: *** (***) 739150");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "path /health/73915",
        "endpoint http://192.0.2.1:8080/73915/health",
        "auth_pass 73915#x",
        "script \"/opt/probe -p73915\""
      })
  void aNumberInsideAWordIsMaskedEverywhere(String line) {
    text.allow("http");
    assertThat(masked(line)).doesNotContain("73915");
    assertThat(text.mask("down: 73915")).isEqualTo("down: ***");
  }

  @Test
  void aUrlKeepsItsPort() {
    text.allow("http");
    assertThat(masked("endpoint http://192.0.2.1:8080/health")).endsWith(":8080/health");
  }

  @Test
  void theArgumentOfANotifyScriptDoesNotHideTheStates() {
    text.allow("master.");
    assertThat(masked("notify_master \"/opt/probe MASTER\"")).doesNotContain("MASTER");
    assertThat(text.mask("is MASTER")).isEqualTo("is MASTER");
  }

  @Test
  @Timeout(value = 10, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aLongNumberInTheLogDoesNotHangTheReport() {
    assertThat(text.mask("7".repeat(40_000) + "x")).isEqualTo("***");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          192.0.2.10:80/tcp [2001:db8::a]:80 02:00:5e:0a:ff:01 3m10s 1.5MiB |
          2027-01-01T22:40:45.120Z java.net.ConnectException: down          |
          at java.base/java.lang.Thread.run(Thread.java:1474)               |
          is down (x7Kq9z)                                                  | is down (***)
          health=x7Kq9z/health is down                                      | *** is down
          5ec4e7 geheimnis пароль                                           | *** *** ***
          """)
  void aTextKeepsOnlyKnownWords(String line, String expected) {
    assertThat(text.mask(line)).isEqualTo(expected == null ? line : expected);
  }
}
