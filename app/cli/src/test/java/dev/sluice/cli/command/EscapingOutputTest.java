package dev.sluice.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ApiJson;
import dev.sluice.api.Failure;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class EscapingOutputTest {
  private static final String NAME = "a\u001b[2J\r\u009b\u202e\u007f Zürich 東京 😀\t\n";

  private static String written(String text, int piece) throws IOException {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    var all = new ByteArrayOutputStream();
    var out = new EscapingOutput(all);
    for (int at = 0; at < bytes.length; at += piece) {
      out.write(bytes, at, Math.min(piece, bytes.length - at));
    }
    return all.toString(StandardCharsets.UTF_8);
  }

  @Test
  void controlCharactersAreReplacedWhereverAWriteEnds() throws IOException {
    for (int piece = 1; piece < 40; piece++) {
      assertThat(written(NAME, piece)).isEqualTo("a?[2J?\\u009b\\u202e\\u007f Zürich 東京 😀\t\n");
    }
  }

  @Test
  void jsonKeepsItsValue() throws IOException {
    String json = written(ApiJson.toJson(new Failure(NAME)), 7);
    assertThat(json).doesNotContain("\u001b", "\u009b", "\u202e");
    assertThat(ApiJson.from(Failure.class, json).error()).isEqualTo(NAME);
  }
}
