package dev.sluice.config.text;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.linux.HeapLimit;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Generators that a definition brings to the start of a line. */
class LineGeneratorTest {
  private static List<String> lines(String text) {
    var diagnostics = new DiagnosticCollector();
    var budget = new ReadBudget(HeapLimit.OF_PROCESS, Set.of(), diagnostics);
    var reader = new ConfigPreprocessor(ConfigEnvironment.ofThisHost(), diagnostics, budget);
    reader.open("x", text, null);
    var lines = new ArrayList<String>();
    for (TracedText line = reader.next(); line != null; line = reader.next()) {
      lines.add(line.text());
    }
    return lines;
  }

  @Test
  void eachTurnReadsWhatStandsBehind() {
    assertThat(lines("$ALL=~SEQ(N, 11, 13)\n$HOST=10.0.0.${N}\n$ALL $HOST\n"))
        .containsExactly("10.0.0.11", "10.0.0.12", "10.0.0.13");
    assertThat(lines("$ALL=~LST(N, a, b)\n$MORE=~SEQ(I, 2)\n${ALL} $MORE ${N}${I}\n"))
        .containsExactly("a1", "a2", "b1", "b2");
  }

  @Test
  void alsoADefinitionOfManyLines() {
    assertThat(
            lines(
                """
                $RS= \\
                real_server 10.0.0.$N 80 { \\
                  weight $N \\
                }
                $ALL=~SEQ(N, 1, 2)
                $ALL $RS
                last
                """))
        .containsExactly(
            "real_server 10.0.0.1 80",
            "{",
            "weight 1",
            "}",
            "real_server 10.0.0.2 80",
            "{",
            "weight 2",
            "}",
            "last");
  }
}
