package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Names with which a drain would take more, or less, than one machine. */
class NameLintTest {
  private static List<String> codes(String first, String second, String firstAtOtherPort) {
    String text =
        """
        virtual_server 192.0.2.10 80 {
          real_server 10.0.0.1 80 {
            %s
          }
          real_server 10.0.0.2 80 {
            %s
          }
        }
        virtual_server 192.0.2.10 443 {
          real_server 10.0.0.1 443 {
            %s
          }
        }
        """
            .formatted(first, second, firstAtOtherPort);
    return ConfigLoader.parse("test.conf", text, new FakeEnvironment()).diagnostics().stream()
        .map(Diagnostic::code)
        .filter(code -> code.endsWith("-name"))
        .toList();
  }

  @Test
  void aHostHasItsNameInEveryService() {
    assertThat(codes("name web1", "", "name web1")).isEmpty();
    assertThat(codes("name web1", "", "")).containsExactly("missing-name");
    assertThat(codes("name web1", "", "name web-1")).containsExactly("other-name");
  }

  @Test
  void aCopiedBlockIsNoticed() {
    assertThat(codes("name web1", "name web1", "name web1")).containsExactly("duplicate-name");
  }

  @Test
  void anAddressIsNoName() {
    assertThat(codes("", "name 10.0.0.1", "")).containsExactly("bad-name");
  }
}
