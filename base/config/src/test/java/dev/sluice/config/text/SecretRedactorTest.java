package dev.sluice.config.text;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.DiagnosticPrinter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Lines that hold secrets, as they are shown. */
final class SecretRedactorTest {
  @ParameterizedTest
  @CsvSource({
    "'  auth_pass ninechars', '  auth_pass *********'",
    "'  auth_pas ninechars', '  auth_pas *********'",
    "authentication { auth_type PASS auth_pass x1 }, authentication { auth_type PASS auth_pass ** }",
    "password my secret # old, password ** ****** * ***",
    "key 1 0123abcd, key 1 ********",
    "'auth_pass \"a{bc d}e\" }', 'auth_pass ***** **** }'",
    "auth_pass {abc, auth_pass ****",
    "passive_check 3, passive_check 3",
    "auth_type PASS, auth_type PASS",
    "keyword 5, keyword 5"
  })
  void starsStandForEachCharacter(String line, String shown) {
    assertThat(SecretRedactor.masked(line)).isEqualTo(shown);
  }

  @Test
  void aPasswordThatIsTooLongIsNotPrinted() {
    var result =
        ConfigLoader.parse(
            "keepalived.conf",
            """
            vrrp_instance A {
              interface lo
              virtual_router_id 1
              authentication {
                auth_type PASS
                auth_pass ninechars
              }
            }
            """,
            ConfigEnvironment.ofThisHost());
    var printer = new DiagnosticPrinter(false);
    assertThat(result.diagnostics()).extracting(Diagnostic::code).contains("password-too-long");
    assertThat(result.diagnostics())
        .allSatisfy(d -> assertThat(printer.format(d)).doesNotContain("ninechars"));
  }
}
