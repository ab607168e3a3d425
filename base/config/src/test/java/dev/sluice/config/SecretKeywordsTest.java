package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.KeywordDocs.Entry;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.Secrecy;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** No diagnostic shows the secret of any row, however its line is mistyped. */
final class SecretKeywordsTest {
  private static final String MARKER = "5ec4e7x";

  private static final Map<String, String> HEADERS =
      Map.of(
          "floating_address",
          " 10.0.0.1",
          "virtual_server",
          " 10.0.0.1 80",
          "real_server",
          " 10.0.0.2 80");

  /** K is the keyword, V a value with the marker, M the marker alone. */
  private static final List<String> MISTAKES =
      List.of(
          "K \"V\"",
          "K V",
          "K \"V\" M",
          "K V M M",
          "K \"V",
          "K V\"",
          "K \"'V'\"",
          "K 'V",
          "K=V",
          "K: V",
          "K\u00a0V",
          "K \u201cV\u201d",
          "Kx V",
          "# K \"V",
          "@sluice Kx V",
          "K V{M",
          "K V}M",
          "K V {\"a\":\"M\"}",
          "K \"V {{M}}\"",
          "K \"V $aM\" $aM",
          "K \"V\\",
          "K \"V | M >/M `M`\"",
          "K V | M",
          "K \"V -j MASQUERADE\"",
          "K \"V\0\"",
          "K V" + "a".repeat(1100),
          "K V\nK V",
          "} K V {",
          "nonsense { K V",
          "$A=V\nK $A M",
          "$A=M\nK V ${A} ${A}",
          "$A=K\n$A V M",
          "~LST(a, M) K V ${a} M");

  @TestFactory
  Stream<DynamicTest> everySecretRow() {
    return KeywordDocs.all().stream()
        .filter(entry -> entry.secrecy() != Secrecy.NONE)
        .map(entry ->
            DynamicTest.dynamicTest(entry.blockPath() + " " + entry.keyword(), () -> check(entry)));
  }

  private static void check(Entry entry) {
    List<String> values =
        switch (entry.secrecy()) {
          case URL_WITH_CREDENTIALS ->
              List.of("https://me:M@example.net", "https://example.net/?key=M");
          case NONE, VALUE, NOT_A_PATH -> List.of("M", "MMMM");
          case HEADER_VALUE -> List.of("Authorization: Bearer M", "Authorization Bearer M", "M");
          case QUERY -> List.of("/health?key=M");
          case ARGUMENTS -> List.of("/usr/bin/true M", "/absent --key=M", "KEY=M /usr/bin/true");
          case KEY_MATERIAL -> List.of("1 M", "1 MMMMM", "M", "1 hex:M");
        };
    List<String> leaks = new ArrayList<>();
    int masked = 0;
    for (String mistake : MISTAKES) {
      for (String value : values) {
        String lines =
            mistake
                .replaceAll("\\bK(?=x?\\b)", entry.keyword())
                .replace("V", value)
                .replaceAll("M(?!ASQ)", MARKER);
        for (Diagnostic diagnostic : diagnostics(entry, lines)) {
          masked += diagnostic.toString().contains("***") ? 1 : 0;
          if (diagnostic.toString().toLowerCase(Locale.ROOT).contains(MARKER)) {
            leaks.add(mistake + " -> " + new DiagnosticPrinter(false).format(diagnostic));
          }
        }
      }
    }
    assertThat(leaks).isEmpty();
    assertThat(masked).as("diagnostics that quote the line").isGreaterThan(10);
  }

  private static List<Diagnostic> diagnostics(Entry entry, String lines) {
    var text = new StringBuilder();
    for (String block : entry.path()) {
      boolean named =
          KeywordDocs.all().stream()
              .filter(e -> e.hasName(block))
              .findFirst()
              .orElseThrow()
              .syntax()
              .startsWith("NAME");
      text.append(block).append(HEADERS.getOrDefault(block, named ? " A" : "")).append(" {\n");
    }
    text.append(lines).append('\n');
    for (String block : entry.path().reversed()) {
      text.append(
          block.equals("vrrp_instance")
              ? "interface eth0\nvirtual_router_id 1\nvirtual_ipaddress {\n10.0.0.1\n}\n}\n"
              : "}\n");
    }
    var machine = new FakeEnvironment().script("/usr/bin/true");
    return ConfigLoader.parse("x", text.toString(), machine).diagnostics();
  }

  @Test
  void passwordsAndCommandsAreDeclaredSecret() {
    assertThat(KeywordDocs.all())
        .filteredOn(e -> e.syntax().contains("PASSWORD") || e.syntax().contains("COMMAND"))
        .filteredOn(e -> !e.keyword().endsWith("notify_fifo"))
        .hasSizeGreaterThan(20)
        .allSatisfy(e -> assertThat(e.secrecy()).as(e.keyword()).isNotEqualTo(Secrecy.NONE));
  }

  @Test
  void whatIsNotSecretStaysVisible() {
    assertThat(SecretKeywords.mask("path", "/health")).isEqualTo("/health");
    assertThat(SecretKeywords.mask("path", "/health?key=1")).isEqualTo("/health?***");
    assertThat(SecretKeywords.mask("header", "X-Key: 1")).isEqualTo("X-Key: ***");
    for (String url : List.of("http://squid:3128", "https://[2001:db8::1]:8443/v1")) {
      assertThat(SecretKeywords.mask("proxy", url)).isEqualTo(url);
    }
    assertThat(SecretKeywords.mask("metadata_endpoint", "http://me:pw@a.test")).isEqualTo("***");
    assertThat(SecretKeywords.mask("weight", "1")).isEqualTo("1");
    assertThat(new Script(List.of("/bin/x", "-p", "1"), null).shown()).isEqualTo("/bin/x *** ***");
  }

  @Test
  void anEchoIsHidden() {
    var script = new Script(List.of("/bin/x", "haproxy", "--key=0123456789"), null);
    assertThat(EchoedSecretMasker.hide(script, "haproxy: bad key 0123456789"))
        .isEqualTo("haproxy: bad key ***");
    var url = new Checker.Url("/a?b=1&key=0123456789", null, new BitSet(), null);
    assertThat(EchoedSecretMasker.hide(url, "'GET /a?b=1&key=012345…'")).isEqualTo("'GET /a?***…'");
  }
}
