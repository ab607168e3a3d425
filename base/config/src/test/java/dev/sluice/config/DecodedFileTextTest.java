package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A file as other programs save it: the configuration is the same, and the cause is named. */
final class DecodedFileTextTest {
  private static final String CLEAN =
      """
      # première ligne
      vrrp_instance A {
          interface eth0
          virtual_router_id 7
          priority 100
          virtual_ipaddress {
              192.0.2.1/24
          }
      }
      """;

  @TempDir Path directory;

  static Stream<Arguments> forms() {
    return Stream.of(
        Arguments.of("\ufeff" + CLEAN, StandardCharsets.UTF_8, true),
        Arguments.of("\ufeff" + CLEAN, StandardCharsets.UTF_16LE, true),
        Arguments.of("\ufeff" + CLEAN, StandardCharsets.UTF_16BE, true),
        Arguments.of("\u00ef\u00bb\u00bf" + CLEAN, StandardCharsets.ISO_8859_1, true),
        Arguments.of(CLEAN.replace('\n', '\r'), StandardCharsets.UTF_8, true),
        Arguments.of(CLEAN.replace("\n", "\r\n"), StandardCharsets.UTF_8, false),
        Arguments.of(CLEAN, StandardCharsets.ISO_8859_1, false),
        Arguments.of(CLEAN.stripTrailing(), StandardCharsets.UTF_8, false),
        Arguments.of("\n\n" + CLEAN.replace("    ", "\t"), StandardCharsets.UTF_8, false));
  }

  @ParameterizedTest
  @MethodSource("forms")
  void everyFormGivesTheCleanFile(String text, Charset charset, boolean told) throws IOException {
    Path file = Files.write(directory.resolve("a.conf"), text.getBytes(charset));
    LoadResult result = ConfigLoader.load(file, new FakeEnvironment());
    assertThat(result.configuration())
        .isEqualTo(ConfigLoader.parse("a.conf", CLEAN, new FakeEnvironment()).configuration());
    if (told) {
      assertThat(result.diagnostics())
          .singleElement()
          .extracting(Diagnostic::code)
          .isEqualTo("saved-as");
      assertThat(result.verdict()).isEqualTo(new LoadVerdict(5, true));
    } else {
      assertThat(result.diagnostics()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16LE", "UTF-16BE", "X-UTF-32LE-BOM", "X-UTF-32BE-BOM"})
  void otherWideEncodingsAreErrors(String charset) throws IOException {
    Path file = Files.write(directory.resolve("a.conf"), CLEAN.getBytes(Charset.forName(charset)));
    LoadResult result = ConfigLoader.load(file, new FakeEnvironment());
    assertThat(result.configuration().vrrpInstances()).isEmpty();
    assertThat(result.diagnostics()).extracting(Diagnostic::code).contains("nul-byte");
    assertThat(result.verdict().exitStatus()).isEqualTo(5);
  }

  @ParameterizedTest
  @MethodSource("forms")
  void inAClusterTheFormIsOnlyAWarning(String text, Charset charset, boolean told)
      throws IOException {
    Files.write(directory.resolve("part.conf"), text.getBytes(charset));
    Path main =
        Files.writeString(
            directory.resolve("a.conf"),
            "include part.conf\ncluster {\ndirector lb1 192.0.2.11\n}\n");
    var host = new FakeEnvironment();
    host.addresses.put("eth0", List.of(InetAddress.ofLiteral("192.0.2.11")));
    LoadResult result = ConfigLoader.load(main, host);
    assertThat(result.verdict()).isEqualTo(LoadVerdict.CLEAN);
    assertThat(result.diagnostics())
        .filteredOn(d -> d.code().equals("saved-as") && d.severity() == Diagnostic.Severity.WARNING)
        .hasSize(told ? 1 : 0);
  }

  @Test
  void anIncludedFileIsReadAlike() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    bytes.write(("\ufeff" + CLEAN).getBytes(StandardCharsets.UTF_16LE));
    Files.write(directory.resolve("part.conf"), bytes.toByteArray());
    Path main = Files.writeString(directory.resolve("main.conf"), "include part.conf\n");
    LoadResult result = ConfigLoader.load(main, new FakeEnvironment());
    assertThat(result.configuration().vrrpInstances()).hasSize(1);
    assertThat(result.diagnostics()).extracting(Diagnostic::code).containsExactly("saved-as");
  }
}
