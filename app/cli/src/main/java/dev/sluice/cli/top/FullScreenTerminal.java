package dev.sluice.cli.top;

import dev.sluice.api.command.CommandException;
import dev.sluice.cli.top.StyledLine.Span;
import dev.sluice.cli.top.StyledLine.Style;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jline.terminal.Attributes;
import org.jline.terminal.Size;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jline.utils.AttributedString;
import org.jline.utils.AttributedStringBuilder;
import org.jline.utils.AttributedStyle;
import org.jline.utils.Curses;
import org.jline.utils.Display;
import org.jline.utils.InfoCmp.Capability;
import org.jline.utils.NonBlockingReader;

/**
 * The full-screen terminal of {@code sluice top}, and the only class that uses JLine. Opening it
 * switches to raw mode and the alternate screen; closing it restores the terminal.
 *
 * <p>The event loop of {@link TopEventLoop} draws, while another thread blocks in {@link #readKey}.
 * When a signal ends the process, a shutdown hook restores the screen. JLine then also closes the
 * terminal on its own, at any moment, so the methods tolerate a closed terminal.
 */
final class FullScreenTerminal implements AutoCloseable {
  /** The timeout of one read. A read without a timeout would hold a lock that closing needs. */
  private static final long READ_TIMEOUT_MILLIS = 3_600_000;

  private final Terminal terminal;
  private final NonBlockingReader reader;
  private final Display display;
  private final boolean colors;

  /** The escape sequences that undo {@link #enterFullScreen}. */
  private final byte[] restoreSequence;

  /** The shutdown hook that restores the terminal when a signal ends the process. */
  private final Thread shutdownHook = new Thread(this::restore);

  private List<StyledLine> shown = List.of();
  private TopEvent.Resized size = new TopEvent.Resized(1, 1);
  private boolean restored;

  private FullScreenTerminal(Terminal terminal, boolean colors) {
    this.terminal = terminal;
    this.colors = colors;
    this.reader = terminal.reader();
    this.display = new Display(terminal, true);
    String back = sequence(Capability.exit_ca_mode);
    // A console without an alternate screen is cleared instead.
    this.restoreSequence =
        (sequence(Capability.cursor_normal)
                + (back.isEmpty() ? sequence(Capability.clear_screen) : back))
            .getBytes(StandardCharsets.UTF_8);
  }

  private String sequence(Capability capability) {
    String text = terminal.getStringCapability(capability);
    return text == null ? "" : Curses.tputs(text);
  }

  /** Opens the process's terminal and switches it to full-screen mode. */
  static FullScreenTerminal open(boolean colors) {
    try {
      // Do not query the terminal, as its responses could be mistaken for keys. Install no signal
      // handlers.
      var window =
          new FullScreenTerminal(
              TerminalBuilder.builder()
                  .system(true)
                  .dumb(false)
                  .provider(TerminalBuilder.PROP_PROVIDER_FFM)
                  .encoding(StandardCharsets.UTF_8)
                  .nativeSignals(false)
                  .graphemeCluster(false)
                  .build(),
              colors);
      window.enterFullScreen();
      return window;
    } catch (IOException | IllegalStateException e) {
      throw CommandException.failed(
          "top cannot use this terminal: " + e.getMessage() + "; 'sluice top | cat' needs none");
    }
  }

  private void enterFullScreen() {
    Runtime.getRuntime().addShutdownHook(shutdownHook);
    terminal.enterRawMode();
    Attributes keys = terminal.getAttributes();
    // Deliver Ctrl-C and Ctrl-Z as key presses instead of signals.
    keys.setLocalFlag(Attributes.LocalFlag.ISIG, false);
    terminal.setAttributes(keys);
    terminal.puts(Capability.enter_ca_mode);
    terminal.puts(Capability.cursor_invisible);
  }

  /** Returns the terminal's current size as an event. */
  synchronized TopEvent.Resized size() {
    try {
      Size currentSize = terminal.getSize();
      // Assume 80x24 for a terminal that reports no size, such as a serial line.
      return currentSize.getColumns() <= 0 || currentSize.getRows() <= 0
          ? new TopEvent.Resized(80, 24)
          : new TopEvent.Resized(currentSize.getColumns(), currentSize.getRows());
    } catch (IllegalStateException e) {
      return size;
    }
  }

  /** Blocks until a key is pressed, or the input ends. */
  KeyPress readKey() {
    try {
      return KeyPress.read(
          new KeyPress.Input() {
            @Override
            public int next() throws IOException {
              int c;
              do {
                c = reader.read(READ_TIMEOUT_MILLIS);
              } while (c == NonBlockingReader.READ_EXPIRED);
              return c;
            }

            @Override
            public int peek(int millis) throws IOException {
              return reader.peek(millis);
            }
          });
    } catch (IOException | IllegalStateException e) {
      return KeyPress.END_OF_INPUT;
    }
  }

  /** Displays the lines. Only the differences from the previous frame are sent to the terminal. */
  synchronized void draw(List<StyledLine> lines) {
    TopEvent.Resized currentSize = size();
    if (restored || (lines.equals(shown) && currentSize.equals(size))) {
      return;
    }
    if (!currentSize.equals(size)) {
      // A terminal may have wrapped or dropped lines when its size changed.
      display.clear();
      display.resize(Size.of(currentSize.columns(), currentSize.rows()));
      size = currentSize;
    }
    shown = List.copyOf(lines);
    try {
      display.update(lines.stream().map(this::text).toList(), 0);
    } catch (IllegalStateException e) {
      // The terminal is already closed, because the process is exiting.
    }
  }

  private AttributedString text(StyledLine line) {
    var text = new AttributedStringBuilder();
    for (Span span : line.spans()) {
      AttributedStyle style = style(span.style());
      text.styled(line.selected() ? style.inverse() : style, span.text());
    }
    return text.toAttributedString();
  }

  private AttributedStyle style(Style style) {
    return switch (style) {
      case PLAIN -> AttributedStyle.DEFAULT;
      case TITLE -> AttributedStyle.BOLD;
      case GOOD -> colored(AttributedStyle.DEFAULT, AttributedStyle.GREEN);
      case WARNING -> colored(AttributedStyle.DEFAULT, AttributedStyle.YELLOW);
      case BAD -> colored(AttributedStyle.BOLD, AttributedStyle.RED);
    };
  }

  private AttributedStyle colored(AttributedStyle style, int color) {
    return colors ? style.foreground(color) : style;
  }

  private synchronized void restore() {
    if (restored) {
      return;
    }
    restored = true;
    // Write directly, because JLine may have closed the terminal already.
    try {
      new FileOutputStream(FileDescriptor.out).write(restoreSequence);
      terminal.close();
    } catch (IOException e) {
      // The terminal has gone away, so there is nothing to restore.
    }
  }

  @Override
  public void close() {
    restore();
    try {
      boolean _ = Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException e) {
      // The JVM is already shutting down after a signal.
    }
  }
}
