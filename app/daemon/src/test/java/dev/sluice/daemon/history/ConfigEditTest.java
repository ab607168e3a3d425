package dev.sluice.daemon.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigEditTest {
  private static FileSet file(String text) {
    return new FileSet(
        List.of(FileText.of("", text.replace(';', '\n').getBytes(StandardCharsets.UTF_8), false)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          s {;a;b;}       | s {;a;}           | s {;a;c;}         | ``
          s {;a;b;}       | s {;a;}           | s {;a;b;c;}       | removed 'b' from s
          s {;a;b;}       | s {;a;}           | t {;a;b;}         | removed 'b' from s
          s {;a;b;}       | s {;a;}           | s {;a;};t {;b;}   | ``
          s {;};t {;}     | s {;a;};t {;}     | s {;};t {;a;}     | added 'a' to s
          s {;}           | s {;r { w 2 };}   | s;{;r {;w  2;};}  | ``
          s {;}           | s {;r { w 2 };}   | s {;x;}           | added 'r' to s
          w 1             | w 2               | w 3               | added 'w 2'
          d 1;d 2         | d 2;d 1           | d 1;d 2;x         | moved 'd 2'
          d 1;d 2         | d 2;d 1           | x;d 2;d 1         | ``
          a               | a;# mine          | a;b               | added a comment
          };};a           | };};a;b           | a                 | added 'b'
          """)
  void namesTheEditsThatAFileLacks(String before, String after, String offered, String expected) {
    assertThat(
            ConfigEdit.describe(ConfigEdit.missingFrom(file(offered), file(before), file(after))))
        .isEqualTo(expected);
  }

  @Test
  void aPasswordIsNotPrinted() {
    assertThat(
            ConfigEdit.describe(
                ConfigEdit.between(
                    file("authentication {;}"), file("authentication { auth_pass hunter2 }"))))
        .contains("auth_pass")
        .doesNotContain("hunter2");
  }

  @Test
  void noPartOfAPasswordIsDescribed() {
    FileSet before = new FileSet(List.of());
    String text = "$PW=hunter2\nauthentication {\nauth_pass ab}hunter3\n}\n";
    FileSet after =
        new FileSet(List.of(FileText.of("", text.getBytes(StandardCharsets.UTF_8), false)));
    assertThat(ConfigEdit.describe(ConfigEdit.between(before, after)))
        .contains("$PW=")
        .doesNotContain("hunter");
  }

  @Test
  void anEditIsPlacedAmongBlocksThatAreSkipped() {
    String blocks = "a {;x \"}\";# };};b ${V};{;%s;};c {;z;}";
    assertThat(
            ConfigEdit.describe(
                ConfigEdit.between(file(blocks.formatted("y")), file(blocks.formatted("y;z")))))
        .isEqualTo("added 'z' to b ${V}");
  }
}
