package dev.sluice.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WaitProgressPrinterTest {
  @Test
  void aLineIsNotRepeatedWhenAnotherChanges() {
    List<String> printed = new ArrayList<>();
    var progress = new WaitProgressPrinter(printed::add);
    progress.show(List.of("n1 has 10", "n2 has 1"));
    progress.show(List.of("n1 has 10"));
    progress.show(List.of("n1 has 9"));
    assertThat(printed).containsExactly("n1 has 10", "n2 has 1", "n1 has 9");
  }
}
