package dev.sluice.cli.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.cli.CommandLine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Every problem code is explained, in the manual and by {@code sluice help}. */
class ProblemDocsTest {
  @Test
  void thePageIsCurrentAndHasEveryCode() throws IOException {
    Path file = Path.of("../../docs/reference/problems.md");
    if (Boolean.getBoolean("sluice.golden.update")) {
      Files.writeString(file, ProblemDocs.markdown());
    }
    String page = Files.readString(file);
    assertThat(page).as("run ./dev docs").isEqualTo(ProblemDocs.markdown());
    for (ProblemCode code : ProblemCode.values()) {
      assertThat(code.meaning()).as(code.word()).endsWith(".");
      assertThat(code.remedy()).as(code.word()).isNotBlank();
      assertThat(page).containsOnlyOnce("### " + code.word() + "\n\n" + code.meaning());
    }
  }

  @Test
  void helpListsAndExplainsEveryCode() {
    String list = CommandLine.run("help", "problems").out();
    for (ProblemCode code : ProblemCode.values()) {
      assertThat(list).contains("  " + code.word() + " ");
      CommandLine help = CommandLine.run("help", code.word());
      assertThat(help.exitCode()).isZero();
      assertThat(help.out()).contains(code.meaning(), code.severity().word(), code.remedy());
    }
    assertThat(ProblemDocs.topics()).doesNotContainAnyElementsOf(Verbs.names());
  }

  @Test
  void aTypoGetsASuggestion() {
    CommandLine typo = CommandLine.run("help", "service-donw");
    assertThat(typo.exitCode()).isEqualTo(2);
    assertThat(typo.err()).contains("did you mean 'service_down'?");
    assertThat(CommandLine.run("help", "TABLE_FULL").err()).contains("'table_full'?");
    assertThat(CommandLine.run("help", "stauts").err()).contains("'status'?");
    assertThat(CommandLine.run("help", "xyzzy").err()).contains("'sluice help problems'");
  }
}
