package dev.sluice.linux.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each file is really run, so that a diagnosis agrees with what the kernel and the shell do. */
class ScriptDefectTest {
  @TempDir Path folder;

  private String program(String text) throws IOException {
    Path file = Files.writeString(folder.resolve("check"), text, StandardCharsets.ISO_8859_1);
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"))
        .toString();
  }

  private static String causeAfterRun(String program) throws Exception {
    Subprocess process = Subprocess.start(Subprocess.Spec.of(program));
    var _ = process.exit().get(60, TimeUnit.SECONDS);
    return process.defect().map(ScriptDefect::cause).orElse("");
  }

  @ParameterizedTest
  @ValueSource(strings = {"#!/bin/sh", "#! /bin/sh ", "#!/bin/sh -e", "#!/usr/bin/env sh"})
  void windowsLineEnds(String firstLine) throws Exception {
    String file = program(firstLine + "\r\nexit 0\r\n");
    assertThat(causeAfterRun(file)).isEqualTo(file + " has Windows line ends (CRLF)");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/usr/bin/python3 -u", "/no/such/python3.6 -u"})
  void windowsLineEndBehindAnOption(String interpreter) throws Exception {
    String file = program("#!" + interpreter + "\r\n");
    assertThat(causeAfterRun(file)).isEqualTo(file + " has Windows line ends (CRLF)");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/no/such-shell", "/no/such-shell -e", "/usr/bin/env such-shell"})
  void missingInterpreter(String interpreter) throws Exception {
    assertThat(causeAfterRun(program("#!" + interpreter + "\nexit 0\n")))
        .contains("needs the interpreter", "such-shell', which does not exist");
  }

  @Test
  void missingDynamicLoader() throws Exception {
    String elf = Files.readString(Path.of("/bin/true"), StandardCharsets.ISO_8859_1);
    assertThat(ScriptDefect.find(program(elf), null)).isEmpty();
    assertThat(causeAfterRun(program(elf.replace("/ld-linux", "/ld-other"))))
        .contains("needs the interpreter", "/ld-other");
    assertThat(ScriptDefect.find(program(elf.substring(0, 70)), null)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"#!/bin/sh\nexit 127\n", "#!/usr/bin/env sh\nexit 2", "exit 126\n", "", "#!\n"})
  void aSoundScriptIsNotBlamed(String text) throws Exception {
    assertThat(causeAfterRun(program(text))).isEmpty();
    assertThat(ScriptDefect.find(program(text), null)).isEmpty();
  }
}
