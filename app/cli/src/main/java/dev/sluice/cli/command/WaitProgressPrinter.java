package dev.sluice.cli.command;

import java.util.List;
import java.util.function.Consumer;

/** Prints what a command waits for, without repeating the lines that have not changed. */
public final class WaitProgressPrinter {
  private final Consumer<String> out;
  private List<String> previousLines = List.of();

  public WaitProgressPrinter(Consumer<String> out) {
    this.out = out;
  }

  /** Prints those of the current reasons for waiting that the previous call did not have. */
  public void show(List<String> lines) {
    lines.stream().filter(line -> !previousLines.contains(line)).forEach(out);
    previousLines = lines;
  }
}
