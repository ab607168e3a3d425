package dev.sluice.cli.command;

import java.util.List;
import java.util.function.Consumer;

/** Prints what a command waits for, without repeating the lines that have not changed. */
public final class WaitProgress {
  private final Consumer<String> out;
  private List<String> before = List.of();

  /** Begins with nothing printed. */
  public WaitProgress(Consumer<String> out) {
    this.out = out;
  }

  /** Takes all that is waited for now. */
  public void show(List<String> lines) {
    lines.stream().filter(line -> !before.contains(line)).forEach(out);
    before = lines;
  }
}
