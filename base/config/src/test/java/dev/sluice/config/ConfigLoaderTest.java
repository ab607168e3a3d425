package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ConfigLoaderTest {
  @TempDir Path directory;

  private Path write(String name, String text) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  private static LoadResult load(Path file) {
    return ConfigLoader.load(file, new FakeEnvironment());
  }

  @Test
  void aMissingFileIsADiagnosticAndNoConfiguration() {
    LoadResult result = load(directory.resolve("none.conf"));
    assertThat(result.verdict()).isEqualTo(new LoadVerdict(6, false));
    assertThat(result.diagnostics())
        .singleElement()
        .extracting(Diagnostic::code)
        .isEqualTo("unreadable-file");
  }

  @Test
  void aDirectoryIsNoConfiguration() {
    assertThat(load(directory).verdict()).isEqualTo(new LoadVerdict(6, false));
  }

  @Test
  void includesAreReadInOrderRelativeToTheirFile() throws IOException {
    write("d/b.conf", "vrrp_script b {\n script /usr/bin/true\n}\n");
    write("d/a.conf", "vrrp_script a {\n script /usr/bin/true\n}\ninclude deeper/*.inc\n");
    write("d/deeper/x.inc", "frobnicate\n");
    Path main = write("main.conf", "include d/{a,b}.conf\ninclude none*.conf\n");
    LoadResult result = load(main);
    Diagnostic unknown =
        result.diagnostics().stream()
            .filter(d -> d.code().equals("unknown-keyword"))
            .findFirst()
            .orElseThrow();
    assertThat(String.valueOf(unknown.position())).endsWith("deeper/x.inc:1:1");
    assertThat(unknown.notes())
        .extracting(Diagnostic.Note::text)
        .containsOnly("included from here")
        .hasSize(2);
    assertThat(result.positions().all()).containsOnlyKeys("vrrp_script a", "vrrp_script b");
    assertThat(result.verdict().exitStatus()).isEqualTo(5);
  }

  /** With hundreds of files the line alone, which is right by itself, helps nobody. */
  @Test
  void aMistakeOfTwoFilesNamesBoth() throws IOException {
    String service =
        """
        virtual_server 192.0.2.%d 80 {
          lb_algo rr
          lb_kind NAT
          protocol TCP
          real_server 10.0.0.1 80 {
            TCP_CHECK {
            }
          }
        """;
    write("a.conf", service.formatted(1) + "}\n" + service.formatted(2));
    write("b.conf", service.formatted(3) + "}\n" + service.formatted(1) + "}\n");
    LoadResult result = load(write("main.conf", "include [ab].conf\n"));
    assertThat(result.diagnostics())
        .extracting(Diagnostic::code)
        .containsExactly("missing-close-brace", "duplicate-service");
    assertThat(result.diagnostics().getFirst().message())
        .endsWith("virtual_server of " + directory + "/a.conf:10 is still open");
    assertThat(result.diagnostics().getLast().notes().getFirst().position())
        .hasToString(directory + "/a.conf:1:1");
  }

  @Test
  void aDirectoryMayHoldManyFiles() throws IOException {
    for (int i = 100; i < 200; i++) {
      write("d/" + i + ".conf", "vrrp_script s" + i + " {\n script /usr/bin/true\n}\n");
    }
    LoadResult result = load(write("main.conf", "include d/*.conf\n"));
    assertThat(result.positions().all()).hasSize(100);
    assertThat(result.verdict()).isEqualTo(LoadVerdict.CLEAN);
  }

  @Test
  void aFileMayIncludeOneThatIsReadAgainLater() throws IOException {
    write("d/a.conf", "include b.conf\n");
    write("d/b.conf", "frobnicate\n");
    assertThat(load(write("main.conf", "include d/*.conf\n")).diagnostics())
        .extracting(Diagnostic::code)
        .containsExactly("unknown-keyword");
  }

  @Test
  void filesThatIncludeOneAnotherInACircleEnd() throws IOException {
    write("a.conf", "include b.conf\n");
    write("b.conf", "$AGAIN=include a.conf\n$AGAIN\nfrobnicate\n");
    assertThat(load(directory.resolve("a.conf")).diagnostics())
        .extracting(Diagnostic::code)
        .containsExactly("include", "unknown-keyword");
  }

  @Test
  void aFileThatIncludesItselfIsReadOnce() throws IOException {
    Path main = write("main.conf", "include main.conf\nfrobnicate\n");
    assertThat(load(main).diagnostics())
        .extracting(Diagnostic::code)
        .containsExactly("include", "unknown-keyword");
  }

  @Test
  void strictIncludesRefuse() throws IOException {
    assertThat(load(write("m.conf", "includem none.conf\n")).verdict())
        .isEqualTo(new LoadVerdict(6, false));
    assertThat(load(write("m.conf", "includem none*.conf\n")).verdict())
        .isEqualTo(LoadVerdict.CLEAN);
    assertThat(load(write("w.conf", "includew none*.conf\n")).verdict())
        .isEqualTo(new LoadVerdict(6, false));
    write("a.inc", "");
    assertThat(load(write("b.conf", "includeb {a,b}.inc\n")).verdict())
        .isEqualTo(new LoadVerdict(6, false));
    assertThat(load(write("r.conf", "includer .\n")).verdict())
        .isEqualTo(new LoadVerdict(6, false));
    assertThat(load(write("p.conf", "include none.conf\n")).verdict()).isEqualTo(LoadVerdict.CLEAN);
  }

  @Test
  void bytesOfAnotherEncodingPass() throws IOException {
    Path file = directory.resolve("latin.conf");
    Files.write(file, new byte[] {'#', ' ', (byte) 0xe9, '\n', 'x', (byte) 0xff, '\n'});
    assertThat(load(file).diagnostics())
        .singleElement()
        .extracting(Diagnostic::code)
        .isEqualTo("unknown-keyword");
  }

  @Test
  void thisHostAnswers() {
    ConfigEnvironment machine = ConfigEnvironment.ofThisHost("id");
    assertThat(machine.interfaceExists("lo")).isTrue();
    assertThat(machine.interfaceExists("no-such-if")).isFalse();
    assertThat(machine.userExists("root")).isTrue();
    assertThat(machine.groupExists("root")).isTrue();
    assertThat(machine.configId()).isEqualTo("id");
    assertThat(machine.file(Path.of("/")).directory()).isTrue();
    assertThat(machine.file(Path.of("/no/such")).exists()).isFalse();
  }

  @Test
  void keywordDataAreComplete() {
    assertThat(KeywordDocs.all())
        .hasSizeGreaterThan(360)
        .allSatisfy(e -> {
          assertThat(e.meaning()).as(e.keyword()).isNotEmpty();
        });
  }

  @Test
  void aRefusalNamesTheInterfaceThatIsMissing() {
    String text =
        """
        vrrp_instance A {
          interface eth7
          virtual_router_id 1
          virtual_ipaddress {
            10.0.0.1
          }
        }
        """;
    LoadResult result = ConfigLoader.parse("x", text, new FakeEnvironment());
    assertThat(result.verdict().startable()).isFalse();
    assertThat(result.diagnostics())
        .filteredOn(d -> d.severity() == Diagnostic.Severity.FATAL)
        .extracting(Diagnostic::message)
        .containsExactly("the configuration needs an interface that does not exist: eth7");
  }

  @Test
  void aMisspelledMethodIsReportedWithTheActiveOne() {
    String text =
        """
        virtual_server 192.0.2.10 80 {
          lb_algo rr
          lb_kind RD
          protocol TCP
          real_server 10.0.0.1 80 {
            TCP_CHECK {
            }
          }
        }
        """;
    assertThat(ConfigLoader.parse("x", text, new FakeEnvironment()).diagnostics().getFirst())
        .satisfies(d -> {
          assertThat(d.message()).isEqualTo("unknown forwarding method 'RD'");
          assertThat(d.consequence()).isEqualTo("ignored; NAT is used");
          assertThat(d.remedy()).isEqualTo("did you mean 'DR'?");
        });
  }
}
