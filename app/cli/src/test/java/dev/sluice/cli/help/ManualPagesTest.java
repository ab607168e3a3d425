package dev.sluice.cli.help;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.cli.CommandLine;
import dev.sluice.config.KeywordDocs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ManualPagesTest {
  private static final Map<String, String> DATED = Map.of("SOURCE_DATE_EPOCH", "1797776000");

  @Test
  void everySubcommandHasAPageWithItsOptions() {
    var pages = new ManualPages(DATED);
    for (String verb : Subcommands.names()) {
      String escaped = verb.replace("-", "\\-");
      assertThat(pages.commandPage(verb)).contains("sluice " + escaped, ".SH \"OPTIONS\"", "2026");
      assertThat(pages.overview()).contains("sluice\\-" + escaped + "(8)");
    }
    assertThat(pages.commandPage("status"))
        .contains("\\fB\\-o, \\-\\-output FORM\\fR\nthe output format");
  }

  @Test
  void everyKeywordIsExplainedInItsBlock() {
    String page = new ManualPages(DATED).configurationPage();
    for (KeywordDocs.Entry entry : KeywordDocs.all()) {
      assertThat(page).contains(".SH \"" + entry.blockPath().replace("-", "\\-") + "\"\n");
      assertThat(page).contains("\\fB" + entry.keyword().replace("-", "\\-"));
    }
    assertThat(page.split("\\.SH \"vrrp_instance\"", -1)).hasSize(2);
  }

  @Test
  void noTextIsTakenForARequest() {
    String page =
        new RoffPageBuilder("p", "8", "x", Map.of()).text(".so /etc/shadow").text("'a \\n").build();
    assertThat(page).contains("\\&.so /etc/shadow\n\\&'a \\en\n");
  }

  @Test
  void shellsAndEditorsGetTheirFiles(@TempDir Path share) throws IOException {
    CommandLine result = CommandLine.run("help", "--write-share", share.toString());
    assertThat(result.exitCode()).isZero();
    assertThat(Files.readString(share.resolve("bash-completion/completions/sluice")))
        .contains(
            "status) words=\"-o --output --json --watch -h --help --runtime-dir --pid-file\"");
    assertThat(Files.readString(share.resolve("zsh/vendor-completions/_sluice")))
        .startsWith("#compdef sluice\n")
        .contains(
            "'why:explain the state of a VIP, service or server'",
            "(instance vip server real service)");
    assertThat(share.resolve("man/man8/sluice-run.8")).exists();
    assertThat(share.resolve("man/man5/sluice.conf.5")).exists();
    assertThat(share.resolve("sluice/keywords.json")).exists();
  }
}
