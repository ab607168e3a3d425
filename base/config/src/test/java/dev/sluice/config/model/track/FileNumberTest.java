package dev.sluice.config.model.track;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** As keepalived reads it: one number, base detected; missing or empty is 0. */
class FileNumberTest {
  @ParameterizedTest
  @CsvSource({
    "3, 3",
    "-200, -200",
    "+7, 7",
    "0, 0",
    "0x1f, 31",
    "-0X10, -16",
    "010, 8",
    "'  5\n', 5",
    "'12 rubbish', 12",
    "'', 0",
    "'\n', 0",
    "abc, 0",
    "-20.0, -20",
    "1.5, 1",
    "50%, 50",
    "08, 0",
    "99999999999999999999, 0"
  })
  void content(String content, long value) {
    assertThat(FileNumber.of("f", content).value()).isEqualTo(value);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void aByteOrderMarkIsNoPartOfTheNumber(String charset, @TempDir Path directory)
      throws IOException {
    Path file = directory.resolve("number");
    Files.write(file, "\ufeff\r\n\t-20\u00a0\r\n".getBytes(Charset.forName(charset)));
    assertThat(FileNumber.read(file).value()).isEqualTo(-20);
  }

  @Test
  void saysHowItCameAbout() {
    assertThat(FileNumber.of("/f", "0x10").evidence()).isEqualTo("/f holds 16");
    assertThat(FileNumber.of("/f", "-20.0").evidence())
        .isEqualTo("/f holds '-20.0', which counts as -20");
    assertThat(FileNumber.of("/f", "up").evidence())
        .isEqualTo("/f holds 'up', which is not a number and counts as 0");
    assertThat(FileNumber.absent("/f").value()).isZero();
  }
}
